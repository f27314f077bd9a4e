#include "broker/config/tls_listeners.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

namespace warren::config {

namespace {

using ShownTls = std::map<std::string, std::string>;

bool sets_key(const Entries& entries, const std::string& key) {
  return std::ranges::count(entries, key, &Entry::key) != 0;
}

void check_tls_options(const std::string& prefix, const TlsOptions& options, bool has_trust_store,
                       Report& report) {
  const auto need = [&](bool good, std::string_view text) {
    if (!good) report.problems.push_back(fmt::format(fmt::runtime(text), prefix));
  };
  const bool checks_crls = options.crl_check != "false";
  need(!options.files.certfile.empty(), "a TLS listener needs {0}.certfile and {0}.keyfile");
  need(!options.verifies_peer() || has_trust_store || !options.files.cacertfile.empty(),
       "{0}.verify = verify_peer needs {0}.cacertfile, with the CAs of the clients");
  need(options.verifies_peer() || !options.fail_if_no_peer_cert,
       "{0}.fail_if_no_peer_cert would have no effect: set {0}.verify = verify_peer");
  need(options.verifies_peer() || !checks_crls,
       "{0}.crl_check would have no effect: set {0}.verify = verify_peer");
  need(!checks_crls || !options.files.crlfile.empty(),
       "{0}.crl_check needs {0}.crlfile, because Warren does not download CRLs");
  for (const auto& [name, files] : options.sni_hosts)
    need(!files.certfile.empty(), "each host in {0}.sni_hosts needs a certfile");
  for (const auto& [name, version] : options.versions)
    if (version != "tlsv1.2" && version != "tlsv1.3")
      report.notices.push_back(
          fmt::format("{}.versions.{} = {} is ignored: Warren offers only tlsv1.2 and tlsv1.3",
                      prefix, name, version));
}

void show_tls_files(const std::string& prefix, const TlsFiles& files, ShownTls& shown) {
  shown[prefix + ".certfile"] = files.certfile;
  shown[prefix + ".keyfile"] = files.keyfile;
  shown[prefix + ".password"] = files.password.empty() ? "" : "********";
}

void show_tls_options(const std::string& prefix, const TlsOptions& options, ShownTls& shown) {
  show_tls_files(prefix, options.files, shown);
  shown[prefix + ".cacertfile"] = options.files.cacertfile;
  shown[prefix + ".crlfile"] = options.files.crlfile;
  shown[prefix + ".verify"] = options.verify;
  shown[prefix + ".crl_check"] = options.crl_check;
  shown[prefix + ".fail_if_no_peer_cert"] = fmt::format("{}", options.fail_if_no_peer_cert);
  shown[prefix + ".honor_cipher_order"] = fmt::format("{}", options.honor_cipher_order);
  shown[prefix + ".reuse_sessions"] = fmt::format("{}", options.reuse_sessions);
  shown[prefix + ".depth"] = fmt::to_string(options.depth);
  for (const auto& [name, version] : options.versions)
    shown[prefix + ".versions." + name] = version;
  for (const auto& [name, cipher] : options.ciphers)
    shown[prefix + ".ciphers." + name] = cipher;
  for (const auto& [name, files] : options.sni_hosts)
    show_tls_files(prefix + ".sni_hosts." + name, files, shown);
}

void show_https(const std::string& prefix, const Endpoint& listener, const TlsOptions& options,
                ShownTls& shown) {
  if (listener.port == 0) return;
  shown[prefix + ".ip"] = listener.host;
  shown[prefix + ".port"] = fmt::to_string(listener.port);
  show_tls_options(prefix, options, shown);
}

std::vector<Endpoint> endpoints_in(const std::map<std::string, Endpoint>& listeners) {
  std::vector<Endpoint> endpoints;
  endpoints.reserve(listeners.size());
  for (const auto& [name, endpoint] : listeners)
    endpoints.push_back(endpoint);
  return endpoints;
}

std::string remedy_by_port(std::string_view prefix) {
  return fmt::format("Set {0}.ssl.*, and then {0}.tcp.port = none", prefix);
}

std::string remedy_by_listeners(std::string_view prefix) {
  return fmt::format(
      "Set {0}listeners.ssl.default and ssl_options.*, and then {0}listeners.tcp = none", prefix);
}

bool uses_ssl_options(const Settings& settings) {
  return std::ranges::any_of(tls_listener_kinds(settings), [](const TlsListenerKind& kind) {
    return kind.is_configured && kind.key_prefix == "ssl_options";
  });
}

// A source that is named must be used, and the other way round.
void complete_trust_sources(TrustStoreSettings& store, Report& report) {
  const auto check = [&](const std::string& provider, const std::string& key, std::string& value) {
    const auto is_named = [&](const auto& entry) { return entry.second == provider; };
    const bool is_used = store.providers.empty() ? provider == "file"
                                                 : std::ranges::any_of(store.providers, is_named);
    if (is_used && value.empty())
      report.problems.push_back(
          fmt::format("the trust store's provider '{}' needs trust_store.{}", provider, key));
    if (!is_used && !std::exchange(value, {}).empty())
      report.notices.push_back(fmt::format(
          "trust_store.{} is ignored: trust_store.providers lacks '{}'", key, provider));
  };
  check("file", "directory", store.directory);
  check("http", "url", store.url);
}

// As in RabbitMQ, a trust store makes every client present a certificate.
void complete_trust_store(Settings& settings, const Entries& entries, Report& report) {
  TrustStoreSettings& store = settings.auth.trust_store;
  const auto first = std::ranges::find_if(
      entries, [](const Entry& entry) { return entry.key.starts_with("trust_store."); });
  if (!sets_key(entries, "trust_store.enabled")) store.enabled = first != entries.end();
  if (!store.enabled) return;
  complete_trust_sources(store, report);
  if (!uses_ssl_options(settings))
    report.problems.push_back(
        fmt::format("{}{} is refused: it would have no effect without a TLS listener. Set "
                    "listeners.ssl.default",
                    first->place, first->key));
  TlsOptions& options = settings.tls.amqp_options;
  if ((sets_key(entries, "ssl_options.verify") && !options.verifies_peer()) ||
      (sets_key(entries, "ssl_options.fail_if_no_peer_cert") && !options.fail_if_no_peer_cert))
    report.notices.emplace_back(
        "the trust store overrides ssl_options.verify and fail_if_no_peer_cert: every client needs "
        "a certificate");
  if (!options.files.cacertfile.empty())
    report.notices.emplace_back(
        "certificates from the CAs in ssl_options.cacertfile are accepted beside those of the "
        "trust store, as in RabbitMQ: remove that setting to accept only the listed ones");
  options.verify = "verify_peer";
  options.fail_if_no_peer_cert = true;
}

}  // namespace

std::string tls_prefix_of(const Plugin& plugin) {
  return plugin.is_websocket() ? plugin.key("ssl") : "ssl_options";
}

std::vector<TlsListenerKind> tls_listener_kinds(const Settings& settings) {
  const TlsSettings& tls = settings.tls;
  const auto only_if = [](bool listens, const Endpoint& at) {
    return listens ? std::vector{at} : std::vector<Endpoint>();
  };
  const bool has_plain_api = !settings.management_off && tls.plain_management;
  std::vector<TlsListenerKind> kinds{
      {"amqp/ssl",
       "ssl_options",
       tls.amqp_options,
       !tls.amqp_listeners.empty(),
       {"amqp", "AMQP", endpoints_in(settings.amqp_listeners), remedy_by_listeners("")}},
      {"https",
       "management.ssl",
       tls.management_options,
       tls.management.port != 0,
       {"http", "The HTTP API", only_if(has_plain_api, settings.management),
        remedy_by_port("management")}},
      {"https/prometheus",
       "prometheus.ssl",
       tls.prometheus_options,
       tls.prometheus.port != 0,
       {"metrics", "The metrics listener",
        only_if(settings.prometheus.port != 0, settings.prometheus),
        remedy_by_port("prometheus")}}};
  for (const Plugin* plugin : all_plugins) {
    const PluginListeners& listeners = settings.plugins[*plugin];
    kinds.push_back(
        {std::string(plugin->tls_listener.name),
         tls_prefix_of(*plugin),
         listeners.tls_options,
         !listeners.tls.empty(),
         {std::string(plugin->key_prefix), std::string(plugin->title), endpoints_in(listeners.tcp),
          plugin->is_websocket() ? remedy_by_port(plugin->key_prefix)
                                 : remedy_by_listeners(plugin->key(""))},
         plugin});
  }
  return kinds;
}

void complete_tls_listeners(Settings& settings, const Entries& entries, Report& report) {
  const auto complete = [&](const std::string& prefix, TlsOptions& options, bool listens,
                            std::string_view port_key) {
    if (!sets_key(entries, prefix + ".fail_if_no_peer_cert"))
      options.fail_if_no_peer_cert = options.verifies_peer();
    if (!sets_key(entries, prefix + ".crl_check") && !options.files.crlfile.empty())
      options.crl_check = "true";
    if (listens)
      check_tls_options(prefix, options,
                        prefix == "ssl_options" && settings.auth.trust_store.enabled, report);
    else if (options.files != TlsFiles())
      report.notices.push_back(fmt::format("{}.* is ignored: {} is not set", prefix, port_key));
  };
  const auto complete_https = [&](const std::string& name, Endpoint& listener, TlsOptions& options,
                                  const Endpoint& plain) {
    const bool inherits = !settings.from_rabbitmq && sets_key(entries, name + ".tcp.ip");
    if (listener.host.empty()) listener.host = inherits ? plain.host : "0.0.0.0";
    complete(name + ".ssl", options, listener.port != 0, name + ".ssl.port");
  };
  TlsSettings& tls = settings.tls;
  complete_trust_store(settings, entries, report);
  complete("ssl_options", tls.amqp_options, uses_ssl_options(settings), "listeners.ssl.default");
  for (const Plugin* plugin : all_plugins) {
    PluginListeners& listeners = settings.plugins[*plugin];
    if (plugin->is_websocket())
      complete(tls_prefix_of(*plugin), listeners.tls_options, !listeners.tls.empty(),
               plugin->key("ssl.port"));
    else
      listeners.tls_options = tls.amqp_options;
  }
  complete_https("management", tls.management, tls.management_options, settings.management);
  complete_https("prometheus", tls.prometheus, tls.prometheus_options, settings.prometheus);
  if (settings.management_off) tls.management.port = 0;
  if (tls.management.port != 0 && !sets_key(entries, "management.tcp.port"))
    tls.plain_management = false;
  if (tls.proxy_protocol && tls.trusted_proxies.empty())
    report.problems.emplace_back(no_trusted_proxies);
}

void show_tls_listeners(const Settings& settings, ShownTls& shown) {
  const TlsSettings& tls = settings.tls;
  for (const Plugin* plugin : all_plugins)
    if (const PluginListeners& listeners = settings.plugins[*plugin]; !listeners.tls.empty())
      show_tls_options(tls_prefix_of(*plugin), listeners.tls_options, shown);
  for (const auto& [name, endpoint] : tls.amqp_listeners)
    shown["listeners.ssl." + name] = endpoint.text();
  if (!tls.amqp_listeners.empty()) show_tls_options("ssl_options", tls.amqp_options, shown);
  show_https("management.ssl", tls.management, tls.management_options, shown);
  show_https("prometheus.ssl", tls.prometheus, tls.prometheus_options, shown);
  if (!tls.plain_management) shown["management.tcp.port"] = "none";
  shown["ssl_handshake_timeout"] = fmt::to_string(tls.handshake_timeout.count());
  shown["warren.shovel_certificates_dir"] = tls.shovel_directory;
  shown["warren.tls_tickets_for_java"] = fmt::format("{}", tls.amqp_options.tickets_for_java);
  shown["proxy_protocol"] = fmt::format("{}", tls.proxy_protocol);
  for (const auto& [name, network] : tls.trusted_proxies)
    shown["warren.trusted_proxies." + name] = network;
}

}  // namespace warren::config
