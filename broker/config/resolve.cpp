#include "broker/config/resolve.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "broker/config/rabbitmq/rules.h"
#include "broker/config/table.h"
#include "broker/config/values.h"

namespace warren::config {

namespace {

constexpr std::string_view nodes_prefix = "cluster_formation.classic_config.nodes.";
constexpr std::string_view cluster_port = "distribution.listener.port_range.min";

// Maps RabbitMQ's spelling of a value to Warren's.
struct Synonym {
  std::string_view key_end, word, meaning;
};
constexpr Synonym synonyms[] = {
    {"channel_max", "0", "65535"},
    {"frame_max", "0", "1048576"},
    {"max_connections", "infinity", "1000000"},
    {"vhost_max", "infinity", "1000000"},
    {"consumer_max_per_channel", "infinity", "65536"},
    {"handshake_timeout", "infinity", "1h"},
    {"login_timeout", "infinity", "1h"},
    {"max_session_expiry_interval_seconds", "infinity", "4294967295"},
    {"consumer_timeout", "undefined", "0"},
    {"consumer_timeout", "infinity", "0"},
    {"consumer_timeout", "false", "0"},
    {".level", "notice", "warning"},
    {".level", "alert", "critical"},
    {".level", "emergency", "critical"},
    {"load_definitions", "none", ""},
    {"log.file", "false", "false"},
    {"default_queue_type", "rabbit_classic_queue", "classic"},
    {"default_queue_type", "rabbit_quorum_queue", "quorum"},
    {"default_queue_type", "rabbit_stream_queue", "stream"},
    {"_locator", "random", "balanced"},
    {"_locator", "least-leaders", "balanced"},
    {"_locator", "min-masters", "balanced"},
};

bool is_of_file(const Entry& entry) {
  return entry.origin == Origin::warren_file || entry.origin == Origin::rabbitmq_file;
}

bool is_rabbitmqs(const Entry& entry) {
  return entry.origin == Origin::rabbitmq_file || entry.origin == Origin::erlang;
}

void notice(const Entry& entry, std::string_view text, Report& report) {
  report.notices.push_back(fmt::format("{}{}: {}", entry.place, entry.key, text));
}

// Lowercases a key. A name at the end of the key keeps its case if the rest is already lowercase. A
// user name keeps its case unless the whole key is uppercase.
std::string normalized_key(const std::string& key) {
  if (find_setting(key)) return key;
  std::string small = lower(key);
  const bool is_uppercase = std::ranges::none_of(key, [](char c) { return c >= 'a' && c <= 'z'; });
  for (const std::string_view of_users : {"loopback_users.", "default_users."})
    if (small.starts_with(of_users) && !is_uppercase)
      return std::string(of_users) + key.substr(of_users.size());
  return small;
}

// RabbitMQ treats double quotes as part of a value. They are kept in settings that accept any text,
// because existing clients may send them. In other settings they can only be meant as quotes, and
// are removed.
void read_quotes(Entry& entry, Report& report) {
  constexpr std::string_view any_text[] = {"default_user", "default_pass",   "default_vhost",
                                           "cluster_name", "cluster.secret", "data_dir"};
  constexpr std::pair<std::string_view, std::string_view> quotes[] = {
      {"\"", "\""}, {"“", "”"}, {"‘", "’"}, {"'", "'"}};
  if (!is_of_file(entry) || entry.quoted) return;
  const bool takes_any = std::ranges::count(any_text, entry.key) != 0 ||
                         entry.key.ends_with(".password") || entry.key.ends_with(".default_pass") ||
                         entry.key.starts_with("anonymous_login_");
  std::string& value = entry.value;
  if (takes_any && value.starts_with("${"))
    notice(entry, "${…} is not expanded, as in RabbitMQ: write a variable as $(NAME)", report);
  for (const auto& [opening, closing] : quotes) {
    if (!value.starts_with(opening)) continue;
    const std::size_t both = opening.size() + closing.size();
    if (takes_any)
      notice(
          entry,
          "its quotes are part of the value, as in RabbitMQ: only single quotes ('…') are removed",
          report);
    else if (value.size() >= both && value.ends_with(closing))
      value = value.substr(opening.size(), value.size() - both);
    return;
  }
}

// Translates each entry's key to Warren's, and adds the entry and those that it implies to `all`.
class Renamer {
 public:
  void take(Entry entry) {
    if (entry.origin != Origin::erlang) entry.key = normalized_key(entry.key);
    if (const Rule* rule = find_setting(entry.key) ? nullptr : find_rule(key_rules(), entry.key))
      if (!rule->key.empty()) entry.key = rule->key;
    if (entry.key.starts_with(nodes_prefix)) take_initial_node(entry);
    if (entry.origin == Origin::erlang) drop_replaced_list(entry);
    if (entry.key == "-setcookie")
      entry = {"cluster.secret", entry.value, entry.place, Origin::variable, "cluster.secret"};
    // RabbitMQ accepts a cookie of any length.
    if (entry.yields_to == "cluster.secret") entry.value = "Erlang's cookie: " + entry.value;
    if (entry.key == "vm_memory_high_watermark.relative" && entry.origin != Origin::variable)
      entry.yields_to = "vm_memory_high_watermark.absolute";
    if (entry.key == "disk_free_limit.relative") entry.yields_to = "disk_free_limit.absolute";
    if (entry.key == "log.default.level") {
      for (const char* key : {"log.console.level", "log.file.level", "log.syslog.level"})
        all.insert(all.begin(), Entry{key, entry.value, entry.place, entry.origin});
      return;
    }
    if (entry.key == "log.syslog.level" && lower(entry.value) != "none")
      all.insert(all.begin(), Entry{"log.syslog", "true", entry.place, entry.origin});
    if (is_rabbitmqs(entry)) imply(entry);
    all.push_back(std::move(entry));
  }

  Entries all;

 private:
  // A list in advanced.config replaces the one in rabbitmq.conf.
  void drop_replaced_list(const Entry& entry) {
    constexpr std::string_view lists[] = {nodes_prefix,
                                          "auth_backends.",
                                          "http_dispatch.auth_backends.",
                                          "auth_mechanisms.",
                                          "management.cors.allow_origins.",
                                          "auth_ldap.servers.",
                                          "auth_ldap.ssl_options.versions.",
                                          "auth_http.ssl_options.versions.",
                                          "auth_oauth2.algorithms.",
                                          "auth_oauth2.signing_keys.",
                                          "auth_oauth2.scope_aliases.",
                                          "trust_store.providers."};
    for (const std::string_view prefix : lists)
      if (entry.key.starts_with(prefix))
        std::erase_if(all, [prefix](const Entry& earlier) {
          return earlier.origin == Origin::rabbitmq_file && earlier.key.starts_with(prefix);
        });
  }

  // RabbitMQ accepts any word in place of a node's number.
  void take_initial_node(Entry& entry) {
    const std::string word = entry.key.substr(nodes_prefix.size());
    if (word.empty() || word.contains('.') || parse_number(word)) return;
    const std::size_t number = numbers_.emplace(word, 1000 + numbers_.size()).first->second;
    entry.key = fmt::format("{}{}", nodes_prefix, number);
  }

  // RabbitMQ's defaults, where they differ from Warren's.
  void imply(const Entry& entry) {
    if (entry.key.starts_with("default_user_tags.") && !std::exchange(has_tags_, true))
      all.push_back({"default_user_tags.administrator", "false", entry.place});
    if (entry.key == "management.tcp.port" || entry.key == "prometheus.tcp.port") {
      const std::string key = entry.key.substr(0, entry.key.rfind('.')) + ".ip";
      all.push_back({key, "0.0.0.0", "", Origin::variable, key});
    }
  }

  std::map<std::string, std::size_t> numbers_;
  bool has_tags_ = false;
};

Entries without_yielding(const Entries& all, Report& report) {
  Entries kept;
  for (const Entry& entry : all) {
    // A prefix that ends in "=" matches only that key.
    const auto overrides = [&](const Entry& other) {
      return other.yields_to.empty() &&
             (other.key == entry.key || (other.key + "=").starts_with(entry.yields_to));
    };
    const auto firm = entry.yields_to.empty() ? all.end() : std::ranges::find_if(all, overrides);
    if (firm == all.end())
      kept.push_back(entry);
    else if (!entry.place.empty() && (firm->key != entry.key || firm->value != entry.value))
      report.notices.push_back(fmt::format("{}{} is ignored: {}{} overrides it", entry.place,
                                           entry.key, firm->place, firm->key));
  }
  return kept;
}

// Keeps the last entry for each key.
Entries without_overridden(const Entries& all, Report& report) {
  std::map<std::string, const Entry*> last;
  for (const Entry& entry : all)
    last[entry.key] = &entry;
  Entries kept;
  for (const Entry& entry : all) {
    const Entry& winner = *last[entry.key];
    if (&winner == &entry)
      kept.push_back(entry);
    else if (entry.key == "load_definitions" && entry.value != winner.value && is_of_file(winner))
      notice(entry, fmt::format("{} is not imported, only {}", entry.value, winner.value), report);
  }
  return kept;
}

// RabbitMQ asks each host for its node's port. Warren assumes that nodes which share a
// configuration file use the same port, as they usually do.
void share_cluster_port(Entries& entries) {
  const auto port = std::ranges::find(entries, cluster_port, &Entry::key);
  if (port == entries.end() || !parse_port(port->value)) return;
  for (Entry& entry : entries)
    if (entry.key.starts_with(nodes_prefix) && !entry.value.contains(':'))
      entry.value += ":" + port->value;
}

// A mistake in the list must not open guest, whose password is well known. In advanced.config the
// list keeps RabbitMQ's meaning.
void keep_guest_local(Entry& entry, Report& report) {
  if (entry.origin == Origin::erlang || lower(entry.value) == "none" ||
      std::ranges::count(words(entry.value), "guest") != 0)
    return;
  notice(entry,
         fmt::format("guest is added to the list '{}'. To let guest connect from any host, write "
                     "none, or loopback_users.guest = false after the list",
                     entry.value),
         report);
  entry.value += ",guest";
}

// Returns false if the entry is refused.
bool reword(Entry& entry, const Setting& setting, Report& report) {
  for (const auto& [key_end, word, meaning] : synonyms)
    if (entry.key.ends_with(key_end) && lower(entry.value) == word) entry.value = meaning;
  if (entry.origin != Origin::variable && entry.value.starts_with("encrypted:")) {
    problems_of_key(report, entry.key)
        .push_back(fmt::format(
            "{}{} is refused: encrypted values are not supported. Write the value as plain "
            "text, or as $(VARIABLE)",
            entry.place, entry.key));
    return false;
  }
  if (entry.key == "default_pass" && entry.value.empty()) {
    (is_rabbitmqs(entry) ? report.problems : report.notices)
        .push_back(
            entry.place +
            "default_pass is empty, so default_user cannot log in with a password: write one");
    if (is_rabbitmqs(entry)) return false;
  }
  if (entry.key == "loopback_users" && is_rabbitmqs(entry) && entry.value.starts_with('[')) {
    report.problems.push_back(
        entry.place +
        "loopback_users is a string, so it would restrict no user: write the list without quotes");
    return false;
  }
  if (entry.key == "loopback_users") keep_guest_local(entry, report);
  if (const auto bound = is_rabbitmqs(entry) ? nearest_bound(setting, entry.value) : std::nullopt) {
    notice(entry,
           fmt::format("Warren uses {}, the nearest allowed value to {}", *bound, entry.value),
           report);
    entry.value = fmt::to_string(*bound);
  }
  if (entry.key.starts_with("auth_mechanisms.") && lower(entry.value) == "rabbit-cr-demo")
    notice(entry, entry.value + " is ignored: Warren offers PLAIN, AMQPLAIN and EXTERNAL", report);
  if (entry.place.empty() && entry.key.ends_with(".tcp.ip"))
    notice(entry, "it is not set, so the port is open on all addresses, as RabbitMQ's is", report);
  return true;
}

}  // namespace

Entries resolve(const Entries& written, Report& report) {
  Renamer renamer;
  for (const Entry& entry : written)
    renamer.take(entry);
  Entries settings;
  for (Entry& entry : without_overridden(without_yielding(renamer.all, report), report)) {
    read_quotes(entry, report);
    const Setting* setting = find_setting(entry.key);
    const Rule* rule = setting ? nullptr : find_rule(key_rules(), entry.key);
    if (!setting && !rule && entry.origin == Origin::erlang)
      rule = find_rule(erlang_rules(), entry.key);
    if (rule)
      follow(*rule, entry, report);
    else if (!setting || reword(entry, *setting, report))
      settings.push_back(std::move(entry));
  }
  share_cluster_port(settings);
  return settings;
}

}  // namespace warren::config
