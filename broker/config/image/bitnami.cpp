#include "broker/config/image/bitnami.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>
#include <system_error>
#include <utility>

#include "broker/config/sources/config_files.h"
#include "broker/config/sources/secret_files.h"
#include "broker/config/values.h"

namespace warren::config {

namespace {

using NamePair = std::pair<const char*, const char*>;

constexpr NamePair official_names[] = {{"NODE_NAME", "NODENAME"},
                                       {"NODE_PORT_NUMBER", "NODE_PORT"},
                                       {"CONF_FILE", "CONFIG_FILE"},
                                       {"ERL_COOKIE", "ERLANG_COOKIE"},
                                       {"ERL_COOKIE_FILE", "ERLANG_COOKIE_FILE"},
                                       {"SSL_CACERT_FILE", "SSL_CACERTFILE"},
                                       {"SSL_CERT_FILE", "SSL_CERTFILE"},
                                       {"SSL_KEY_FILE", "SSL_KEYFILE"}};

constexpr NamePair plain_settings[] = {{"VHOST", "default_vhost"},
                                       {"MANAGER_PORT_NUMBER", "management.tcp.port"},
                                       {"MANAGEMENT_PORT_NUMBER", "management.tcp.port"},
                                       {"DISK_FREE_ABSOLUTE_LIMIT", "disk_free_limit.absolute"},
                                       {"DISK_FREE_RELATIVE_LIMIT", "disk_free_limit.relative"}};

// Unlike VHOST or PLUGINS, these names are unlikely in files for the official image.
constexpr const char* distinctive_variables[] = {
    "ERL_COOKIE_FILE",          "CLUSTER_NODE_NAME",   "NODE_PORT_NUMBER",
    "NODE_SSL_PORT_NUMBER",     "MANAGER_PORT_NUMBER", "MANAGEMENT_PORT_NUMBER",
    "MANAGER_BIND_IP",          "MANAGEMENT_BIND_IP",  "DISK_FREE_ABSOLUTE_LIMIT",
    "DISK_FREE_RELATIVE_LIMIT", "ENABLE_LDAP"};

constexpr char bitnami_scripts[] = "/docker-entrypoint-initdb.d";

// Bitnami separates the items of a list with commas, semicolons or blanks.
std::vector<std::string> bitnami_list(std::string text) {
  std::ranges::replace_if(text, [](char c) { return c == ';' || c == ' '; }, ',');
  return words(text);
}

class BitnamiReader {
 public:
  BitnamiReader(RabbitmqVariables& variables, const Volumes& volumes, Report& report)
      : variables_(variables), volumes_(volumes), report_(report) {}

  BitnamiSettings read(bool started_by_script) && {
    find_directories();
    is_certain_ = !out_.directories.empty();
    for (const char* name : {"ERL_COOKIE", "NODE_TYPE", "MANAGEMENT_ALLOW_WEB_ACCESS"})
      is_certain_ |= variables_.find(name) != nullptr;
    is_likely_ = has_bitnami_mount();
    for (const char* name : distinctive_variables)
      is_likely_ |= variables_.find(name) != nullptr;
    for (const auto& [own, official] : official_names)
      variables_.rename(own, official);
    is_certain_ |= take("SECURE_PASSWORD").has_value();
    is_likely_ |= is_certain_;
    for (const auto& [name, key] : plain_settings)
      if (const auto entry = take(name)) add(key, *entry);
    if (!is_password_for_others(started_by_script)) read_user();
    read_listeners();
    read_definitions();
    read_cluster();
    read_ldap();
    if (const auto list = take("PLUGINS"))
      for (const std::string& name : bitnami_list(list->value))
        out_.plugins.push_back({name, {}, list->place});
    refuse_unsupported();
    return std::move(out_);
  }

 private:
  // Each variable may also be given as NAME_FILE.
  std::optional<Entry> take(const std::string& name) {
    std::optional<Entry> entry = variables_.take(name);
    const std::optional<Entry> file = variables_.take(name + "_FILE");
    if (file) entry = file;
    if (!entry) return entry;
    entry->place += entry->key + ": ";
    if (!file) return entry;
    const auto text = read_value_file(file->value);
    if (!text) report_.problems.push_back(entry->place + text.error());
    entry->value = text.value_or("");
    return entry;
  }

  bool is_on(const Entry& entry) {
    const std::string word = lower(entry.value);
    if (word == "yes" || word == "true" || word == "1") return true;
    if (word != "no" && word != "false" && word != "0")
      report_.problems.push_back(fmt::format("{}'{}' is not yes or no", entry.place, entry.value));
    return false;
  }

  void add(const std::string& key, const Entry& from, const std::string& yields_to = "") {
    out_.entries.push_back(
        {key, from.value, from.place, Origin::variable, yields_to.empty() ? key + "=" : yields_to});
  }

  bool has_bitnami_mount() const {
    return std::ranges::any_of(volumes_.mounts(), [](const MountPoint& mount) {
      const auto is_for_rabbitmq = [&](const std::string& top) {
        return is_within(mount.path, top) && !is_within(mount.path, top + "/kafka");
      };
      return is_for_rabbitmq("/bitnami") || is_for_rabbitmq("/opt/bitnami");
    });
  }

  void find_directories() {
    for (const char* path : {"/opt/bitnami/rabbitmq/etc/rabbitmq", "/bitnami/rabbitmq/conf"}) {
      std::error_code error;
      const std::filesystem::path directory = volumes_.on_disk(path);
      // One that cannot be read is kept, so that reading its files reports the reason.
      if (std::filesystem::is_directory(directory, error) &&
          !std::filesystem::is_empty(directory, error))
        out_.directories.push_back(directory);
    }
  }

  // Files for the official image use RABBITMQ_PASSWORD too: for a script that adds a user beside
  // guest, or for the application, through a shared file of variables.
  bool is_password_for_others(bool started_by_script) const {
    if (is_likely_) return false;
    const Entry* password = variables_.find("PASSWORD");
    return !variables_.find("USERNAME") && password &&
           (variables_.find("USER") ? started_by_script : password->value == "guest");
  }

  // Unless the container is certainly set up for Bitnami's image, its default for the name or the
  // password applies only if no file or official variable sets the other one.
  void read_user() {
    const std::optional<Entry> user = take("USERNAME");
    const std::optional<Entry> password = take("PASSWORD");
    const std::optional<Entry> alias = password && !is_certain_ ? take("USER") : std::nullopt;
    // A single variable must not create an administrator with a well-known password.
    const bool has_default_login = is_certain_ || has_bitnami_mount();
    if (user)
      add("default_user", *user);
    else if (has_default_login || password)
      add("default_user", alias.value_or(Entry{.value = "user"}),
          is_certain_ ? "" : "default_pass");
    if (password)
      add("default_pass", *password);
    else if (has_default_login || user)
      add("default_pass", {.value = "bitnami"}, is_certain_ ? "" : "default_user=");
    std::optional<Entry> remote = take("MANAGEMENT_ALLOW_WEB_ACCESS");
    report_.bitnami_allows_remote_login = remote && is_on(*remote);
    if (report_.bitnami_allows_remote_login) return;
    out_.restricts_guest = is_likely_;
    if (!remote) return;
    const Entry* official = variables_.find("DEFAULT_USER");
    const std::string name = official ? official->value : user ? user->value : "user";
    // Not a fallback, because the image's warren.conf lets guest log in from other hosts.
    out_.entries.push_back({"loopback_users." + name, "true", remote->place});
  }

  void read_listeners() {
    // The image's warren.conf sets the address, so a fallback would have no effect.
    for (const char* name : {"MANAGER_BIND_IP", "MANAGEMENT_BIND_IP"})
      if (const auto address = take(name))
        for (const char* key : {"management.tcp.ip", "management.ssl.ip"})
          out_.entries.push_back({key, address->value, address->place});
    const bool has_tls = variables_.find("SSL_CERTFILE") != nullptr;
    if (const auto port = take("NODE_SSL_PORT_NUMBER"); port && has_tls)
      add("listeners.ssl.default", *port);
    if (const auto port = take("MANAGEMENT_SSL_PORT_NUMBER");
        port && (has_tls || variables_.find("MANAGEMENT_SSL_CERTFILE")))
      add("management.ssl.port", *port);
    // Unlike the official image, Bitnami's asks for no client certificate by default.
    if (has_tls && (is_certain_ || has_bitnami_mount()))
      add("ssl_options.verify", {.value = "verify_none"});
  }

  void read_definitions() {
    const std::optional<Entry> path = variables_.take("DEFINITIONS_FILE");
    std::optional<Entry> load = take("LOAD_DEFINITIONS");
    if (!load || !is_on(*load)) return;
    load->value = path ? path->value : "/app/load_definition.json";
    add("load_definitions", *load);
    std::ifstream file(load->value);
    bool has_users = false;
    for (std::string line; !has_users && std::getline(file, line);)
      has_users = line.contains("\"users\"");
    // Only Bitnami's own default user is wanted here, never guest.
    out_.keeps_default_user = !has_users;
    if (has_users) return;
    for (const auto& [key, value] : {NamePair{"default_user", "user"}, {"default_pass", "bitnami"}})
      out_.entries.insert(out_.entries.begin(),
                          {key, value, "", Origin::variable, std::string(key) + "="});
  }

  void read_cluster() {
    take("NODE_TYPE");  // every node has a disk and the HTTP API
    const std::optional<Entry> seed = take("CLUSTER_NODE_NAME");
    const Entry* own = variables_.find("NODENAME");
    if (seed && !(own && own->value == seed->value)) add("cluster.join", *seed);
  }

  void read_ldap() {
    const std::optional<Entry> enabled = take("ENABLE_LDAP");
    if (!enabled || !is_on(*enabled)) return;
    add("auth_backends.1", {.value = "ldap", .place = enabled->place}, "auth_backends.");
    add("auth_backends.2", {.value = "internal", .place = enabled->place}, "auth_backends.");
    std::size_t number = 0;
    for (const char* name : {"LDAP_SERVERS", "LDAP_SERVER"})
      if (const auto servers = take(name))
        for (const std::string& server : bitnami_list(servers->value))
          add(fmt::format("auth_ldap.servers.{}", ++number),
              {.value = server, .place = servers->place}, "auth_ldap.servers.");
    for (const char* name : {"LDAP_SERVERS_PORT", "LDAP_SERVER_PORT"})
      if (const auto port = take(name)) add("auth_ldap.port", *port);
    if (const auto pattern = take("LDAP_USER_DN_PATTERN"))
      add("auth_ldap.user_dn_pattern", *pattern);
    if (const auto tls = take("LDAP_TLS"); tls && is_on(*tls))
      add("auth_ldap.use_ssl", {.value = "true", .place = tls->place});
  }

  void refuse_unsupported() {
    for (const char* name : {"HASHED_PASSWORD", "VHOSTS"})
      if (const auto entry = take(name))
        report_.problems.push_back(
            entry->place +
            "Warren does not support this variable of Bitnami's image. Remove it, and define the "
            "users and virtual hosts with RABBITMQ_LOAD_DEFINITIONS");
    const auto scripts = files_like(volumes_.on_disk(bitnami_scripts), "*.sh");
    if (scripts && !scripts->empty())
      report_.problems.push_back(fmt::format(
          "{}: Warren does not run the scripts in {}, which may set up users and permissions. Use "
          "load_definitions, or run them after the node has started",
          scripts->front(), bitnami_scripts));
  }

  RabbitmqVariables& variables_;
  const Volumes& volumes_;
  Report& report_;
  bool is_certain_ = false,
       is_likely_ = false;  // that the container was set up for Bitnami's image
  BitnamiSettings out_;
};

}  // namespace

BitnamiSettings read_bitnami_settings(RabbitmqVariables& variables, const Volumes& volumes,
                                      bool started_by_script, Report& report) {
  return BitnamiReader(variables, volumes, report).read(started_by_script);
}

void restrict_bitnami_login(Settings& settings, const Entries& entries, const Report& report) {
  const std::string& user = settings.default_user;
  bool has_default_password = false;
  for (const Entry& entry : entries) {
    const bool is_fallback = !entry.yields_to.empty();
    if (!is_fallback && (entry.key == "loopback_users" || entry.key == "loopback_users." + user))
      return;
    if (entry.key == "default_pass")
      has_default_password = is_fallback && entry.place.empty() && entry.value == "bitnami";
  }
  if (!has_default_password || report.bitnami_allows_remote_login ||
      std::ranges::count(settings.loopback_users, user) != 0)
    return;
  settings.loopback_users.push_back(user);
}

}  // namespace warren::config
