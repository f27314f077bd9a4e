#include "broker/config/rabbitmq/tls_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "broker/config/tls_listeners.h"
#include "broker/config/values.h"

namespace warren::config {

namespace {

// Prefixes of keys. Every matching row applies, in this order.
constexpr std::pair<std::string_view, std::string_view> older_tls_prefixes[] = {
    {"management.listener.ssl_opts.", "management.ssl."},
    {"management.ssl_config.", "management.ssl."},
    {"prometheus.ssl_config.", "prometheus.ssl."},
    {"management.ssl.ssl_opts.", "management.ssl."},
    {"prometheus.ssl.ssl_opts.", "prometheus.ssl."}};

bool is_tls_option(std::string_view key) {
  const auto is_of_plugin = [key](const Plugin* plugin) {
    return key.starts_with(tls_prefix_of(*plugin) + ".");
  };
  return key.starts_with("ssl_options.") || key.starts_with("management.ssl.") ||
         key.starts_with("prometheus.ssl.") || std::ranges::any_of(all_plugins, is_of_plugin);
}

// {"host", [{certfile, "A"}, {keyfile, "B"}]} arrives as host:certfile:A,keyfile:B.
void add_erlang_sni_host(const Entry& entry, const std::string& list, Entries& out) {
  const std::size_t colon = entry.value.find(':');
  const std::string_view value = entry.value;
  const std::string host = fmt::format("{}", fmt::join(split(value.substr(0, colon), '.'), "\\."));
  for (const std::string_view option : split(value.substr(colon + 1), ',')) {
    const std::size_t end = option.find(':');
    // Text without a name may be the rest of a password, which an error must not show.
    const std::string_view name = end == option.npos ? "" : option.substr(0, end);
    out.push_back({fmt::format("{}{}.{}", list, host, name), std::string(option.substr(end + 1)),
                   entry.place, entry.origin});
  }
}

// #{key_exchange => K, cipher => C, mac => M, prf => P} arrives as four entries, in any order. They
// become the one entry of the tuple {K, C, M, P}.
Entries with_cipher_maps_joined(const Entries& written) {
  constexpr std::array<std::string_view, 4> fields = {"key_exchange", "cipher", "mac", "prf"};
  std::array<std::string, fields.size()> values;
  Entries out;
  for (const Entry& entry : written) {
    const std::size_t dot = entry.key.rfind('.');
    const std::string suite = entry.key.substr(0, dot);
    const auto field = std::ranges::find(fields, entry.key.substr(dot + 1));
    if (entry.origin != Origin::erlang || !suite.contains(".ciphers.") || field == fields.end()) {
      out.push_back(entry);
      continue;
    }
    if (out.empty() || out.back().key != suite || out.back().origin != entry.origin) {
      out.push_back({suite, "", entry.place, entry.origin});
      values = {"?", "?", "?", "default_prf"};
    }
    values.at(static_cast<std::size_t>(field - fields.begin())) = entry.value;
    out.back().value = fmt::format("{}", fmt::join(values, "."));
  }
  return out;
}

// {ciphers, "A:B"} is a whole list in one string.
void add_erlang_cipher_string(const Entry& entry, Entries& out) {
  const std::string list = entry.key + ".";
  std::erase_if(out, [&](const Entry& earlier) { return earlier.key.starts_with(list); });
  std::size_t number = 0;
  for (const std::string_view name : split(entry.value, ':'))
    out.push_back({list + std::to_string(++number), std::string(name), entry.place, entry.origin});
}

void add_erlang_tls_option(Entry entry, Entries& out) {
  const std::string parent = entry.key.substr(0, entry.key.rfind('.') + 1);
  if (parent.ends_with(".sni_hosts.")) return add_erlang_sni_host(entry, parent, out);
  if (entry.key.ends_with(".ciphers")) return add_erlang_cipher_string(entry, out);
  // The list replaces the one in rabbitmq.conf.
  if (parent.ends_with(".versions.") || parent.ends_with(".ciphers.") || parent == "listeners.ssl.")
    std::erase_if(out, [&](const Entry& earlier) {
      return earlier.origin == Origin::rabbitmq_file && earlier.key.starts_with(parent);
    });
  constexpr std::string_view hash_directory = "ssl_crl_hash_dir:internal:dir:";
  if (entry.key.ends_with(".crl_cache") && entry.value.starts_with(hash_directory)) {
    entry.key = parent + "crlfile";
    entry.value.erase(0, hash_directory.size());
  }
  out.push_back(std::move(entry));
}

}  // namespace

Entries with_current_tls_keys(const Entries& written) {
  bool old_listener_has_tls = false;
  for (const Entry& entry : written)
    if (entry.key == "management.listener.ssl")
      old_listener_has_tls = parse_bool(entry.value).value_or(false);
  Entries out;
  if (old_listener_has_tls) out.push_back({"management.ssl.port", "15671"});
  std::string crl_source;  // only one is translated, so a second one is refused
  for (Entry entry : with_cipher_maps_joined(written)) {
    std::string& key = entry.key;
    if (key == "management.listener.ssl" && parse_bool(entry.value)) continue;
    for (const auto& [from, to] : older_tls_prefixes)
      if (key.starts_with(from)) key.replace(0, from.size(), to);
    if (old_listener_has_tls &&
        (key == "management.listener.port" || key == "management.listener.ip"))
      key = "management.ssl" + key.substr(key.rfind('.'));
    if (key.starts_with("ssl_options.crl_sources.") && key.ends_with(".path") &&
        (crl_source.empty() || crl_source == key))
      crl_source = std::exchange(key, "ssl_options.crlfile");
    if (entry.origin == Origin::erlang && (is_tls_option(key) || key.starts_with("listeners.ssl.")))
      add_erlang_tls_option(std::move(entry), out);
    else
      out.push_back(std::move(entry));
  }
  return out;
}

// In that image a certificate replaces the plain listeners, AMQP clients need certificates, and the
// HTTP API uses the same files unless it has its own.
void translate_tls_variable(const std::string& name, Entry entry, Entries& out) {
  const auto imply = [&](const std::string& key, const std::string& value,
                         const std::string& unless = "") {
    out.push_back({key, value, "", Origin::variable, unless.empty() ? key : unless});
  };
  constexpr std::string_view marker = "SSL_";
  const std::string option = lower(name.substr(name.find(marker) + marker.size()));
  const bool is_amqp = name.starts_with(marker);
  if (is_amqp && option.ends_with("file")) imply("management.ssl." + option, entry.value);
  if (option == "certfile") imply("management.ssl.port", "15671");
  if (is_amqp && option == "certfile") {
    imply("listeners.ssl.default", "5671", "listeners.ssl");
    imply("listeners.tcp", "none");
    imply("ssl_options.verify", "verify_peer");
  }
  entry.key = (is_amqp ? "ssl_options." : "management.ssl.") + option;
  out.push_back(std::move(entry));
}

}  // namespace warren::config
