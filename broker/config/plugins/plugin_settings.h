// The settings of the plugins, and of their listeners. Plain values: any thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "broker/config/endpoint.h"
#include "broker/config/plugins/all_plugins.h"
#include "broker/config/tls_settings.h"

namespace warren::config {

struct PluginListeners {
  bool enabled = false;
  // The key "enabled" itself is set. Without it, the plugin's other settings and its name in
  // enabled_plugins must not stop the node, because earlier versions ignored them.
  bool is_explicit = false;
  std::string invalid_values;                // the error messages for its settings
  std::map<std::string, Endpoint> tcp, tls;  // by name; the defaults are filled in by load
  bool tcp_off = false;
  TlsOptions tls_options;  // without WebSocket, load copies them from ssl_options
  bool proxy_protocol = false;
  std::uint64_t backlog = 1024;
  // Only with Plugin::advertises_address. See advertised_address() for an empty host and port 0.
  Endpoint advertised, advertised_tls;
  // Only with Plugin::advertises_each_listener, by the listener's name.
  std::map<std::string, Endpoint> advertised_for_tcp, advertised_for_tls;
  // WebSocket only.
  std::string ws_path = "/ws";
  std::map<std::string, std::string> allow_origins;  // by the key's last word
};

// A base of Settings, so that the table can point to its fields.
struct PluginSettings : ProtocolSettings {
  PerPlugin<PluginListeners> plugins;
};

}  // namespace warren::config
