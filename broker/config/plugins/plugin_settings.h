// The settings of MQTT and STOMP, and of their listeners. Plain values: any thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "broker/base/clock.h"
#include "broker/config/endpoint.h"
#include "broker/config/plugins/plugin.h"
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
  // WebSocket only.
  std::string ws_path = "/ws";
  std::map<std::string, std::string> allow_origins;  // by the key's last word
};

// A base of Settings, so that the table can point to its fields.
struct PluginSettings {
  PerPlugin<PluginListeners> plugins;

  std::string mqtt_vhost = "/";
  std::string mqtt_exchange = "amq.topic";
  bool mqtt_allow_anonymous = true;
  std::string mqtt_default_user, mqtt_default_pass;  // empty: those of anonymous logins
  bool mqtt_ignore_colons_in_username = false;
  bool mqtt_disconnect_on_unauthorized = true;
  bool mqtt_certificate_login = false;
  std::string mqtt_client_id_from = "none";
  std::string mqtt_client_id_san_type = "dns";
  std::uint64_t mqtt_client_id_san_index = 0;
  Milliseconds mqtt_login_timeout{10'000};
  std::uint64_t mqtt_max_packet_size_unauthenticated = 65536;
  std::uint64_t mqtt_max_packet_size = 16u << 20;
  std::uint64_t mqtt_max_session_expiry_s = 86400;
  std::uint64_t mqtt_max_keepalive_s = 0;
  std::uint64_t mqtt_topic_alias_maximum = 16;
  std::uint64_t mqtt_receive_maximum = 1024;
  std::uint64_t mqtt_prefetch = 10;
  std::uint64_t mqtt_mailbox_soft_limit = 200;
  std::string mqtt_durable_queue_type = "classic";
  bool mqtt_exact_topics = true;
  bool mqtt_sparkplug = false;

  std::string stomp_default_user, stomp_default_pass;  // empty: those of anonymous logins
  std::string stomp_default_vhost = "/";
  std::string stomp_topic_exchange = "amq.topic";
  bool stomp_certificate_login = false;
  bool stomp_implicit_connect = false;
  bool stomp_hide_server_info = false;
  bool stomp_nack_requeue = true;
  Milliseconds stomp_login_timeout{10'000};
  std::uint64_t stomp_max_frame_size = 4u << 20;
  std::string web_stomp_frame_type = "text";
  bool web_stomp_http_auth = false;
};

}  // namespace warren::config
