#include "broker/config/sources/gather.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <initializer_list>
#include <optional>
#include <utility>

#include "broker/config/image/bitnami.h"
#include "broker/config/image/data_place.h"
#include "broker/config/image/guest_default.h"
#include "broker/config/rabbitmq/advanced_config.h"
#include "broker/config/rabbitmq/env_file.h"
#include "broker/config/rabbitmq/rabbitmq_variables.h"
#include "broker/config/rabbitmq/rules.h"
#include "broker/config/sources/access_keys.h"
#include "broker/config/sources/conf_syntax.h"
#include "broker/config/sources/secret_files.h"
#include "broker/config/table.h"
#include "broker/config/values.h"

namespace warren::config {

namespace {

namespace fs = std::filesystem;

void append(Entries& all, const Entries& more) {
  all.insert(all.end(), more.begin(), more.end());
}

// Returns the value of a flag or variable, which cannot contain a comment. Quotes around it only
// preserve its whitespace.
std::string whole_value(std::string_view text) {
  text = trim(text);
  const bool quoted = text.size() >= 2 && text.front() == '\'' && text.back() == '\'';
  return std::string(quoted ? text.substr(1, text.size() - 2) : text);
}

// Variables that are no settings: they stand for options, or are meant for warrenctl, tests or
// containers.
bool is_for_others(std::string_view name) {
  constexpr std::string_view others[] = {
      "WARREN_CACERTFILE", "WARREN_CERTFILE",      "WARREN_KEYFILE", "WARREN_NODE", "WARREN_USER",
      "WARREN_PASSWORD",   "WARREN_PASSWORD_FILE", "WARREN_TOKEN",   "WARREN_PORT", "WARREN_CONFIG",
      "WARREN_HOST",       "WARREN_PRESET",        "WARREN_CI_PORT"};
  return std::ranges::find(others, name) != std::end(others) || name.starts_with("WARREN_TEST_") ||
         name.starts_with("WARREN_BUILD_") || name.starts_with("WARREN_SKIP_") ||
         name.starts_with("WARREN_SERVICE_") || name == in_image_variable ||
         name == by_script_variable || name == "WARREN_RESTORE_ARCHIVE" ||
         name == "WARREN_RESTORE_UNTIL";
}

Entries own_variables_and_flags(const Sources& sources, Report& report) {
  Entries entries;
  for (const auto& [name, value] : sources.environment) {
    if (!name.starts_with("WARREN_") || is_for_others(name)) continue;
    std::string key = secret_file_key_of_variable(name);
    if (key.empty()) key = key_of_variable(name);
    if (is_service_link(name, value) && (key.empty() || value.contains("p://"))) continue;
    if (!key.empty()) {
      entries.push_back({key, whole_value(value), fmt::format("environment {}: ", name)});
      continue;
    }
    report.notices.push_back(fmt::format(
        "environment {} is ignored: it is not a setting (see warren-server --help-config)", name));
    // Scripts and Kubernetes have variables of their own with this prefix.
    if (UnknownKey unknown = unknown_variable(name); unknown.is_near())
      report.unknown_keys.push_back(std::move(unknown));
  }
  for (const auto& [key, value] : sources.flags)
    entries.push_back({key, whole_value(value), "--"});
  return entries;
}

// An inaccessible file counts as existing, so that reading it reports the reason.
bool path_exists(const std::string& path) {
  std::error_code error;
  return fs::status(path, error).type() != fs::file_type::not_found;
}

// A container engine creates an empty directory if the file that it should mount is missing. A
// missing list of plugins stays an error, because it may enable the trust store.
bool is_missing_mount(const std::string& path) {
  std::error_code error;
  return fs::is_directory(path, error) && fs::is_empty(path, error) &&
         !path.ends_with("enabled_plugins");
}

// The name of a management plugin enables its protocol too.
const Plugin* protocol_enabled_by(const std::string& name) {
  for (const Plugin* plugin : all_plugins)
    if (plugin->name == name || plugin->management_name == name) return plugin;
  return nullptr;
}

// RabbitMQ's variables may omit a file's extension.
std::string with_extension(const std::string& path, std::initializer_list<const char*> extensions) {
  for (const char* extension : extensions)
    if (std::error_code error; fs::is_regular_file(path + extension, error))
      return path + extension;
  return path_exists(path) ? path : "";
}

// Without the value of such an entry, a tool would use the default and might reach another node.
bool locates_node(const Entry& entry) {
  const std::string key = lower(entry.key);
  return key == "data_dir" ||
         (key.starts_with("management.") && (key.ends_with(".port") || key.ends_with(".ip")));
}

class SourceReader {
 public:
  SourceReader(const Sources& sources, Report& report)
      : environment_(sources.environment.begin(), sources.environment.end()),
        variables_(environment_),
        report_(report) {}

  Gathered gather(const Sources& sources) && {
    const Entries own = own_variables_and_flags(sources, report_);
    if (!sources.files.empty()) {
      const fs::path first = sources.files.front().path;
      const bool is_rabbitmqs = lower(first.filename().string()).starts_with("rabbit");
      for (const ConfigFile& file : sources.files) {
        report_.files.push_back(file.path);
        take(file, is_rabbitmqs ? Origin::rabbitmq_file : Origin::warren_file);
      }
      directories_.push_back(first.parent_path().string());
    }
    const std::string usual = default_directory(own);
    if (!usual.empty()) directories_.push_back(usual);
    Report ignored;
    Report& of_secrets = sources.is_for_tool ? ignored : report_;
    const std::optional<Volumes> volumes = volumes_of_image();
    if (volumes)
      bitnami_ = read_bitnami_settings(variables_, *volumes,
                                       environment_.contains(by_script_variable), of_secrets);
    for (const std::string& directory : bitnami_.directories)
      directories_.insert(directories_.begin(), directory);
    look_beside_named_file();
    Entries env_file;
    if (const auto file = companion("CONF_ENV_FILE", "rabbitmq-env.conf"))
      env_file = read_env_file(*file, environment_, report_);
    variables_.add_env_file(env_file);
    look_beside_named_file();
    take_rabbitmq_files(usual);
    if (const auto file = companion("ADVANCED_CONFIG_FILE", "advanced.config")) take_erlang(*file);
    take_plugins();
    append(all_.entries, read_credentials(environment_, of_secrets));
    append(all_.entries, variables_.settings(of_secrets));
    append(all_.entries, bitnami_.entries);
    append(all_.entries, own);
    guest_.add_to(all_.entries, volumes.has_value(), bitnami_.restricts_guest);
    refuse_misspelt_variables(std::move(env_file), of_secrets);
    substitute(all_.entries, environment_, report_, sources.is_for_tool ? locates_node : nullptr);
    read_secret_files(all_.entries, of_secrets);
    if (volumes) place_data(*volumes);
    all_.rabbitmq_host = variables_.host();
    return std::move(all_);
  }

 private:
  void refuse_misspelt_variables(Entries variables, Report& report) const {
    for (Entry& variable : variables)
      if (!variable.key.starts_with("RABBITMQ_")) variable.key.insert(0, "RABBITMQ_");
    for (const auto& [name, value] : environment_)
      if (!is_for_others(name) && !is_service_link(name, value))
        variables.push_back({name, value, "environment "});
    refuse_misspelt_access_variables(variables, all_.entries, report);
  }

  std::optional<Volumes> volumes_of_image() const {
    const auto found = environment_.find(in_image_variable);
    if (found == environment_.end() || found->second != "true") return std::nullopt;
    return Volumes();
  }

  // Replaces all entries for data_dir by the image's choice.
  void place_data(const Volumes& volumes) {
    const auto is_data_dir = [](const Entry& entry) { return lower(entry.key) == "data_dir"; };
    Entry configured;
    for (const Entry& entry : all_.entries)
      if (is_data_dir(entry) && entry.yields_to.empty()) configured = entry;
    all_.image = {.in_image = true, .keeps_default_user = bitnami_.keeps_default_user};
    const std::string directory =
        choose_data_dir(volumes, {configured.value, variables_.data_folder()}, all_.image);
    if (!configured.value.empty() && directory != configured.value)
      report_.notices.push_back(fmt::format(
          "{}data_dir is ignored, because a store exists in {}: move it to {}, or delete it",
          configured.place, directory, configured.value));
    std::erase_if(all_.entries, is_data_dir);
    all_.entries.push_back({"data_dir", directory, configured.place});
  }

  std::string default_directory(const Entries& own) const {
    std::string directory;
    for (const Entries* entries : {&all_.entries, &own})
      for (const Entry& entry : *entries)
        if (lower(entry.key) == rabbitmq_folder_key) directory = entry.value;
    return directory;
  }

  void look_beside_named_file() {
    if (const Entry* named = variables_.find("CONFIG_FILE"))
      directories_.insert(directories_.begin(), directory_of(named->value));
  }

  // Returns false if the file was already read, under this name or another.
  bool is_new(const std::string& path) {
    const bool known = std::ranges::any_of(report_.files, [&](const std::string& other) {
      std::error_code error;
      return fs::equivalent(path, other, error);
    });
    if (!known) report_.files.push_back(path);
    return !known;
  }

  std::optional<ConfigFile> read(const std::string& path) {
    if (is_missing_mount(path)) {
      report_.notices.push_back(
          fmt::format("{} is ignored: it is an empty folder, not a file. If a file should be "
                      "mounted there, check its path on the host",
                      path));
      return std::nullopt;
    }
    if (!is_new(path)) return std::nullopt;
    auto file = read_config_file(path);
    if (file) return *std::move(file);
    report_.problems.push_back(file.error());
    return std::nullopt;
  }

  void take(const ConfigFile& file, Origin origin) {
    if (is_erlang_config(file)) return take_erlang(file);
    Entries entries = read_lines(file, origin, report_);
    if (guest_.extract(file, entries) && entries.empty()) {
      unchanged_image_file_ = file.path;
      return;
    }
    all_.from_rabbitmq |= origin == Origin::rabbitmq_file;
    append(all_.entries, entries);
  }

  void take_erlang(const ConfigFile& file) {
    all_.from_rabbitmq = true;
    append(all_.entries, read_advanced_config(file, report_));
  }

  // Reads the file that the variable names, or else the first file called `name` in the search
  // directories.
  std::optional<ConfigFile> companion(const std::string& variable, const std::string& name) {
    if (const Entry* named = variables_.find(variable)) {
      const std::string path = with_extension(named->value, {"", ".config"});
      if (!path.empty()) return read(path);
      report_.notices.push_back(fmt::format("{}{} is ignored: there is no file {}", named->place,
                                            named->key, named->value));
      return std::nullopt;
    }
    for (const std::string& directory : directories_)
      if (const std::string path = fs::path(directory) / name; path_exists(path)) return read(path);
    return std::nullopt;
  }

  void add_paths(std::vector<std::string>& paths, const std::string& directory,
                 const std::string& pattern) {
    if (const auto more = files_like(directory, pattern))
      paths.insert(paths.end(), more->begin(), more->end());
    else
      report_.problems.push_back(more.error());
  }

  void take_rabbitmq_files(const std::string& usual) {
    const Entry* named = variables_.find("CONFIG_FILE");
    const std::string stem = named ? named->value : usual + "/rabbitmq";
    std::vector<std::string> paths;
    if (named || !usual.empty()) {
      std::string main = with_extension(stem, {"", ".config", ".conf"});
      if (main.empty() && path_exists(stem + ".conf")) main = stem + ".conf";
      if (!main.empty()) paths.push_back(main);
      if (main == stem + ".config" && path_exists(stem + ".conf"))
        report_.notices.push_back(fmt::format(
            "{0}.conf is not read, as in RabbitMQ, because {0}.config exists: remove one of them",
            stem));
    }
    const bool is_missing = named && paths.empty();
    if (const Entry* more = variables_.find("CONFIG_FILES")) {
      std::error_code error;
      add_paths(paths, "", more->value + (fs::is_directory(more->value, error) ? "/*" : ""));
      if (paths.empty() && !named)
        report_.notices.push_back(
            fmt::format("{}{}: there is no file in {}", more->place, more->key, more->value));
    } else {
      if (!usual.empty()) add_paths(paths, usual, "conf.d/*.conf");
      if (named) add_paths(paths, directory_of(stem), "conf.d/*.conf");
    }
    for (const std::string& directory : bitnami_.directories)
      for (const char* pattern :
           {"rabbitmq.config", "rabbitmq.conf", "custom.conf", "conf.d/*.conf"})
        add_paths(paths, directory, pattern);
    for (const std::string& path : paths)
      if (const auto file = read(path)) take(*file, Origin::rabbitmq_file);
    std::erase(paths, unchanged_image_file_);
    // If no other file is read this is an error: with only the defaults, the node would have the
    // user guest.
    if (is_missing)
      (paths.empty() ? report_.problems : report_.notices)
          .push_back(fmt::format("{}{}: there is no file {}, with or without .conf", named->place,
                                 named->key, stem));
  }

  void take_plugins() {
    Entries plugins;
    if (const Entry* list = variables_.find("ENABLED_PLUGINS")) {
      for (const std::string& name : words(list->value))
        plugins.push_back({name, {}, list->place + list->key + ": "});
    } else if (const auto file = companion("ENABLED_PLUGINS_FILE", "enabled_plugins")) {
      all_.from_rabbitmq = true;
      plugins = read_enabled_plugins(*file, report_);
    }
    append(plugins, bitnami_.plugins);
    for (const Entry& plugin : plugins) {
      const Rule& rule = *find_rule(plugin_rules(), plugin.key);
      follow(rule, plugin, report_);
      if (rule.treatment != Treatment::applied) continue;
      if (const char* key = "event_exchange.enabled"; plugin.key == "rabbitmq_event_exchange")
        all_.entries.push_back({key, "true", plugin.place, Origin::variable, key});
      if (const char* key = "trust_store.enabled"; plugin.key == "rabbitmq_trust_store")
        all_.entries.push_back({key, "true", plugin.place, Origin::variable, key});
      // As in RabbitMQ, a WebSocket plugin also enables its protocol over TCP.
      for (const Plugin* one = protocol_enabled_by(plugin.key); one != nullptr; one = one->base) {
        const std::string key = one->key("enabled");
        all_.entries.push_back({key, "true", plugin.place, Origin::variable, key});
      }
      if (plugin.key != "rabbitmq_management" && plugin.key != "rabbitmq_prometheus") continue;
      const std::string key = plugin.key.substr(plugin.key.find('_') + 1) + ".tcp.ip";
      all_.entries.push_back({key, "0.0.0.0", "", Origin::variable, key});
    }
  }

  const Environment environment_;
  RabbitmqVariables variables_;
  Report& report_;
  std::vector<std::string> directories_;  // searched for the files that accompany rabbitmq.conf
  BitnamiSettings bitnami_;
  GuestDefault guest_;
  std::string unchanged_image_file_;  // it does not count as one of RabbitMQ's files
  Gathered all_;
};

}  // namespace

Gathered gather(const Sources& sources, Report& report) {
  return SourceReader(sources, report).gather(sources);
}

}  // namespace warren::config
