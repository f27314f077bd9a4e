// The defaults and checks of TlsSettings that depend on several keys, and their display. Pure: any
// thread.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "broker/config/entry.h"
#include "broker/config/settings.h"

namespace warren::config {

inline constexpr std::string_view no_trusted_proxies =
    "proxy_protocol needs the addresses of the proxies, or any client could claim any address: "
    "add a line such as warren.trusted_proxies.1 = 10.0.0.0/24";

// The prefix of the keys of a plugin's TLS options.
std::string tls_prefix_of(const Plugin& plugin);

// The listeners of one protocol.
struct TlsListenerKind {
  std::string protocol;    // as in the HTTP API
  std::string key_prefix;  // of the options, which several kinds may share
  const TlsOptions& options;
  bool is_configured;  // it has a port, although its plugin may be disabled
  // The same protocol without TLS. `name` is a stable word for scripts.
  struct Plain {
    std::string name, title;
    std::vector<Endpoint> endpoints;
    std::string remedy;  // how to replace them with TLS
  } plain;
  const Plugin* plugin = nullptr;  // null for AMQP, the HTTP API and the metrics
};

// Every kind of listener for clients. A check of listeners must loop over this list. A listener
// gets its certificates only through it, and a test compares it with the table of settings.
std::vector<TlsListenerKind> tls_listener_kinds(const Settings& settings);

// REQUIRES: `entries` have been assigned, and the plugins' listeners are complete.
void complete_tls_listeners(Settings& settings, const Entries& entries, Report& report);

// Adds the effective settings by key, with passwords masked.
void show_tls_listeners(const Settings& settings, std::map<std::string, std::string>& shown);

}  // namespace warren::config
