#include "broker/config/rabbitmq/advanced_config.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include "broker/config/auth/auth_terms.h"
#include "broker/config/plugins/all_plugins.h"
#include "broker/config/rabbitmq/erlang_term.h"
#include "broker/config/values.h"

namespace warren::config {

namespace {

using Kind = Term::Kind;

// Each item of a list repeats the list's path, so a list below a longer path stays one entry.
constexpr std::size_t max_path_bytes = 255;

constexpr std::string_view timestamp_interceptor =
    "message_interceptors.incoming.set_header_timestamp.overwrite";
constexpr std::string_view node_interceptor =
    "message_interceptors.incoming.set_header_routing_node.overwrite";

// Maps a prefix of an Erlang path to the prefix of its key. The first match applies.
constexpr std::pair<std::string_view, std::string_view> renamed[] = {
    {"rabbit.tcp_listeners", "listeners.tcp"},
    {"rabbit.ssl_listeners", "listeners.ssl"},
    {"rabbit.num_tcp_acceptors", "num_acceptors.tcp"},
    {"rabbit.cluster_nodes", "cluster_formation.classic_config.nodes"},
    {"rabbit.cluster_formation.peer_discovery_dns.", "cluster_formation.dns."},
    {"rabbit.cluster_formation.peer_discovery_k8s.k8s_", "cluster_formation.k8s."},
    {"rabbit.cluster_formation.peer_discovery_k8s.", "cluster_formation.k8s."},
    {"rabbit.cluster_formation.node_cleanup.cleanup_", "cluster_formation.node_cleanup."},
    {"rabbit.cluster_formation.perform_registration", "cluster_formation.registration.enabled"},
    {"rabbit.definitions.local_path", "definitions.local.path"},
    {"rabbit.quorum_cluster_size", "quorum_queue.initial_cluster_size"},
    {"rabbit.quorum_membership_reconciliation_",
     "quorum_queue.continuous_membership_reconciliation."},
    {"rabbit.product_", "product."},
    {"rabbit.log_root", "log.dir"},
    {"rabbit.log.console.enabled", "log.console"},
    {"rabbit.log.file.file", "log.file"},
    {"rabbit.log.syslog.enabled", "log.syslog"},
    {"syslog.dest_host", "log.syslog.host"},
    {"syslog.dest_port", "log.syslog.port"},
    {"syslog.app_name", "log.syslog.identity"},
    {"syslog.facility", "log.syslog.facility"},
    {"syslog.protocol", "log.syslog.protocol"},
    {"rabbit.incoming_message_interceptors.set_header_timestamp", timestamp_interceptor},
    {"rabbit.incoming_message_interceptors.set_header_routing_node", node_interceptor},
    {"rabbit.message_interceptors.rabbit_msg_interceptor_timestamp.overwrite",
     timestamp_interceptor},
    {"rabbit.message_interceptors.rabbit_msg_interceptor_routing_node.overwrite", node_interceptor},
    {"rabbit.message_interceptors.rabbit_msg_interceptor_timestamp.outgoing",
     "message_interceptors.outgoing.timestamp.enabled"},
    {"rabbit.log.categories.", "log."},
    {"rabbit.", ""},
    {"rabbitmq_management.tcp_config.", "management.tcp."},
    {"rabbitmq_management.cors_", "management.cors."},
    {"rabbitmq_management.strict_transport_security", "management.hsts.policy"},
    {"rabbitmq_management.", "management."},
    {"rabbitmq_prometheus.tcp_config.", "prometheus.tcp."},
    {"rabbitmq_prometheus.", "prometheus."},
    {"rabbitmq_auth_backend_ldap.vhost_access_query", "auth_ldap.queries.vhost_access"},
    {"rabbitmq_auth_backend_ldap.resource_access_query", "auth_ldap.queries.resource_access"},
    {"rabbitmq_auth_backend_ldap.topic_access_query", "auth_ldap.queries.topic_access"},
    {"rabbitmq_auth_backend_ldap.tag_queries", "auth_ldap.queries.tags"},
    {"rabbitmq_auth_backend_ldap.pool_size", "auth_ldap.connection_pool_size"},
    {"rabbitmq_auth_backend_oauth2.extra_scopes_source", "auth_oauth2.additional_scopes_key"},
    {"rabbitmq_auth_backend_oauth2.key_config.default_key", "auth_oauth2.default_key"},
    {"rabbitmq_auth_backend_oauth2.key_config.signing_keys", "auth_oauth2.signing_keys"},
    {"rabbitmq_auth_backend_oauth2.key_config.jwks_", "auth_oauth2.jwks_"},
    {"rabbitmq_auth_backend_oauth2.key_config.algorithms", "auth_oauth2.algorithms"},
    {"rabbitmq_auth_backend_oauth2.key_config.", "auth_oauth2.https."},
    {"rabbitmq_auth_backend_ldap.", "auth_ldap."},
    {"rabbitmq_auth_backend_oauth2.", "auth_oauth2."},
    {"rabbitmq_auth_backend_http.", "auth_http."},
    {"rabbitmq_auth_backend_cache.", "auth_cache."},
    {"rabbitmq_trust_store.", "trust_store."},
    {"rabbitmq_web_dispatch.auth_backends", "http_dispatch.auth_backends"},
    {"kernel.inet_dist_listen_", "distribution.listener.port_range."},
    {"kernel.inet_dist_use_interface", "distribution.listener.interface"},
};

// The same for the paths below a plugin's name.
constexpr TextPair renamed_in_tcp_plugins[] = {{"tcp_listeners", "listeners.tcp"},
                                               {"ssl_listeners", "listeners.ssl"},
                                               {"num_ssl_acceptors", "num_acceptors.ssl"}};
constexpr TextPair renamed_in_websocket_plugins[] = {
    {"tcp_config.", "tcp."}, {"ssl_config.", "ssl."}, {"num_ssl_acceptors", "num_acceptors.ssl"}};

std::string key_in_plugin(const Plugin& plugin, std::string_view path) {
  std::span<const TextPair> of_listeners = renamed_in_tcp_plugins;
  if (plugin.is_websocket()) of_listeners = renamed_in_websocket_plugins;
  for (const std::span<const TextPair> names : {of_listeners, plugin.erlang_names})
    for (const auto& [from, to] : names)
      if (path.starts_with(from)) return plugin.key(to).append(path.substr(from.size()));
  return plugin.key(path);
}

std::optional<TextPair> translate_plugin_term(std::string_view key, const Term& value) {
  for (const Plugin* plugin : all_plugins)
    if (plugin->translate_term != nullptr && key.starts_with(plugin->key("")))
      return plugin->translate_term(key, value);
  return std::nullopt;
}

std::string key_of(const std::string& path) {
  if (const std::size_t dot = path.find('.'); dot != path.npos)
    if (const Plugin* plugin = plugin_named(path.substr(0, dot)))
      return key_in_plugin(*plugin, path.substr(dot + 1));
  for (const auto& [from, to] : renamed)
    if (path.starts_with(from)) return std::string(to) + path.substr(from.size());
  return path;
}

std::string flat(const Term& term);

std::string joined(const Term& term, std::string_view between) {
  std::vector<std::string> items;
  for (const Term& item : term.items)
    items.push_back(flat(item));
  return fmt::format("{}", fmt::join(items, between));
}

// Erlang writes the eight groups as numbers: 8193, or 16#2001.
std::string ipv6_address(const Term& term) {
  std::vector<std::string> parts;
  for (const Term& part : term.items) {
    const auto number = parse_number(part.text);
    parts.push_back(number ? fmt::format("{:x}", *number)
                           : part.text.substr(part.text.find('#') + 1));
  }
  return fmt::format("{}", fmt::join(parts, ":"));
}

// {127,0,0,1} is an address, and {"::", 5672} an address with a port.
std::string flat(const Term& term) {
  if (term.is_scalar()) return term.text;
  if (term.is_pair() && term.items[0].text == "auto") return flat(term.items[1]);
  if (term.kind == Kind::tuple && term.items.size() == 8) return ipv6_address(term);
  if (term.kind == Kind::tuple) return joined(term, term.items.size() == 4 ? "." : ":");
  return term.items.empty() ? "none" : joined(term, ",");
}

class Translator {
 public:
  // If `file` is empty, `place` is the location of every term.
  Translator(std::string file, std::string place)
      : file_(std::move(file)), place_(std::move(place)) {}

  void add(const std::string& path, const Term& value) {
    const std::string key = key_of(path);
    if (value.is_property() && value.items[0].text == "encrypted")
      return put(key, "encrypted:", value);
    if (add_special(key, value)) return;
    // For applications other than RabbitMQ's, one entry per setting is enough.
    if (value.kind != Kind::list || !path.starts_with("rabbit") || path.size() > max_path_bytes)
      return put(key, flat(value), value);
    std::size_t number = 0;
    for (const Term& item : value.items) {
      const bool is_oauth = key.starts_with("auth_oauth2.") || key.starts_with("management.oauth_");
      const bool is_named = is_oauth ? item.is_pair() : item.is_property();
      if (is_named && !key.ends_with("auth_backends") && !key.ends_with("listeners.tcp"))
        add(path + "." + item.items[0].text, item.items[1]);
      else
        add(fmt::format("{}.{}", path, ++number), item);
    }
  }

  std::string place_of(const Term& term) const {
    return file_.empty() ? place_ : fmt::format("{}:{}: ", file_, term.line);
  }

  Entries entries;

 private:
  void put(const std::string& key, const std::string& value, const Term& at) {
    entries.push_back({key, value, place_of(at), Origin::erlang});
  }

  void add_static_shovel(const std::string& list, const Term& shovel) {
    if (!shovel.is_property()) return put(list, "", shovel);
    put(fmt::format("{}.{}", list, fmt::join(split(shovel.items[0].text, '.'), "\\.")),
        format_term(shovel.items[1]), shovel);
  }

  // {rfc5424, tcp}, or {rfc5424, tls, [options]}
  void add_syslog_protocol(const Term& value) {
    put("log.syslog.protocol", flat(value.items[0]), value);
    put("log.syslog.transport", flat(value.items[1]), value);
    if (value.items.size() < 3 || value.items[1].text != "tls") return;
    for (const Term& option : value.items[2].items) {
      const std::string name = option.is_property() ? option.items[0].text : "unnamed";
      if (name == "versions")
        add("rabbit.log.syslog.ssl_options.versions", option.items[1]);
      else
        put("log.syslog.ssl_options." + name, flat(option.is_pair() ? option.items[1] : option),
            option);
    }
  }

  // Handles settings whose Erlang form differs from that of their key. Returns false if the caller
  // must still add the value.
  bool add_special(const std::string& key, const Term& value) {
    const bool is_list = value.kind == Kind::list;
    if (const auto translated = translate_auth_term(key, value)) {
      for (const auto& [name, text] : *translated)
        put(name, text, value);
    } else if (key == "vm_memory_high_watermark" || key == "disk_free_limit") {
      const bool is_relative =
          value.is_pair() ? value.items[0].text != "absolute" : key == "vm_memory_high_watermark";
      put(key + (is_relative ? ".relative" : ".absolute"),
          flat(value.is_pair() ? value.items[1] : value), value);
    } else if (key == "default_permissions" && is_list && value.items.size() == 3) {
      put(key + ".configure", flat(value.items[0]), value);
      put(key + ".write", flat(value.items[1]), value);
      put(key + ".read", flat(value.items[2]), value);
    } else if (key == "rabbitmq_shovel.shovels" && is_list) {
      for (const Term& shovel : value.items)
        add_static_shovel(key, shovel);
    } else if (key == "log.syslog.protocol" && value.items.size() >= 2) {
      add_syslog_protocol(value);
    } else if (const std::optional<TextPair> entry = translate_plugin_term(key, value)) {
      put(std::string(entry->first), std::string(entry->second), value);
    } else if (key == "loopback_users" || key == "default_permissions") {
      put(key, flat(value), value);
    } else if (key.starts_with("web_") && key.ends_with(".tcp_config") && value.items.empty()) {
      put(key.substr(0, key.find('.')) + ".tcp.listener", "none", value);
    } else if (key == "default_consumer_prefetch" && value.is_pair()) {
      put(key, flat(value.items[1]), value);
    } else if (key == "default_user_tags" && is_list) {
      put(key + ".administrator", "false", value);
      for (const Term& tag : value.items)
        put(key + "." + tag.text, "true", tag);
    } else if (key == "cluster_formation.classic_config.nodes" && value.is_pair()) {
      add("rabbit.cluster_nodes", value.items[0]);
      put("cluster_formation.node_type", flat(value.items[1]), value);
    } else {
      // The list replaces the one in rabbitmq.conf.
      if (key.ends_with("listeners.tcp") && is_list) put(key, "none", value);
      return false;
    }
    return true;
  }

  const std::string file_, place_;
};

// Returns the items of the file's list, or none if the file cannot be parsed.
std::vector<Term> items_of(const ConfigFile& file, Report& report) {
  auto list = parse_term_file(plain_text(file.text));
  if (list) return std::move(list->items);
  report.problems.push_back(
      fmt::format("{}:{}: {}", file.path, list.error().line, list.error().text));
  return {};
}

bool has_properties(const Term& term) {
  return term.kind == Kind::list && std::ranges::all_of(term.items, &Term::is_property);
}

// Removes the next word from a command line and returns it.
std::string take_word(std::string_view& text) {
  const std::string_view word = text.substr(0, text.find_first_of(" \t\n"));
  text = trim(text.substr(word.size()));
  return std::string(word);
}

bool at_flag(std::string_view text) {
  return text.empty() || text.starts_with('-') || text.starts_with('+');
}

}  // namespace

bool is_erlang_config(const ConfigFile& file) {
  const std::string text = plain_text(file.text);
  const std::string_view start = trim(text);
  return start.starts_with("%%") || ((start.starts_with('[') || start.starts_with('%')) &&
                                     (file.path.ends_with(".config") || parse_term_file(text)));
}

Entries read_advanced_config(const ConfigFile& file, Report& report) {
  Translator translator(file.path, {});
  for (const Term& application : items_of(file, report)) {
    if (!application.is_property() || !has_properties(application.items[1])) {
      report.problems.push_back(translator.place_of(application) +
                                "expected {application, [{key, value}, ...]}");
      continue;
    }
    for (const Term& setting : application.items[1].items)
      translator.add(application.items[0].text + "." + setting.items[0].text, setting.items[1]);
  }
  return std::move(translator.entries);
}

Entries read_erlang_arguments(std::string_view arguments, const std::string& place,
                              Report& report) {
  Translator translator({}, place);
  for (arguments = trim(arguments); !arguments.empty();) {
    const std::string flag = take_word(arguments);
    const bool is_application = flag.starts_with("-rabbit") || flag == "-kernel";
    while (is_application && !at_flag(arguments)) {
      const std::string path = flag.substr(1) + "." + take_word(arguments);
      const auto value = take_term(arguments);
      if (!value) {
        report.problems.push_back(fmt::format("{}{}: {}", place, path, value.error().text));
        return {};
      }
      translator.add(path, *value);
      arguments = trim(arguments);
    }
    if (is_application) continue;
    std::string value;
    while (!at_flag(arguments))
      value += (value.empty() ? "" : " ") + take_word(arguments);
    translator.entries.push_back({flag, value, place, Origin::erlang});
  }
  return std::move(translator.entries);
}

Entries read_enabled_plugins(const ConfigFile& file, Report& report) {
  Entries plugins;
  for (const Term& name : items_of(file, report))
    plugins.push_back({flat(name), {}, fmt::format("{}:{}: ", file.path, name.line)});
  return plugins;
}

}  // namespace warren::config
