// The descriptors of STOMP over TCP and WebSocket, and its settings. Plain values: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/clock.h"
#include "broker/config/plugins/plugin.h"

namespace warren::config {

struct StompSettings {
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

std::vector<Setting> stomp_rows();
std::optional<TextPair> translate_stomp_term(std::string_view key, const Term& value);

inline constexpr TextPair stomp_erlang_names[] = {{"default_user.login", "default_user"},
                                                  {"default_user.passcode", "default_pass"}};
inline constexpr TextPair stomp_columns[] = {
    {"auth_login", "user"},
    {"version", "client_properties.version"},
    {"implicit_connect", "client_properties.implicit_connect"}};

inline constexpr Plugin stomp_plugin{
    .name = "rabbitmq_stomp",
    .key_prefix = "stomp",
    .title = "STOMP",
    .listener = {"stomp", "STOMP",
                 "stomp1.0 stomp1.1 stomp1.2 stomp10 stomp11 stomp12 stomp1_0 stomp1_1 stomp1_2"},
    .tls_listener = {"stomp/ssl", "STOMP over TLS", "stomps stomp/tls stomp+tls stomp+ssl"},
    .default_port = 61613,
    .rows = stomp_rows,
    .erlang_names = stomp_erlang_names,
    .translate_term = translate_stomp_term,
    .connections = {"list_stomp_connections",
                    "Lists the STOMP connections",
                    "session_id user",
                    "Listing STOMP connections ...",
                    {"session_id", "client_properties.session_id"},
                    stomp_columns}};

inline constexpr Plugin web_stomp_plugin{
    .name = "rabbitmq_web_stomp",
    .key_prefix = "web_stomp",
    .title = "Web STOMP",
    .listener = {"http/web-stomp", "STOMP over WebSockets", "webstomp web-stomp web_stomp"},
    .tls_listener = {"https/web-stomp", "STOMP over WebSockets and TLS (HTTPS)",
                     "webstomp/tls web-stomp/tls webstomp/ssl web-stomp/ssl webstomp+tls "
                     "web-stomp+tls webstomp+ssl web-stomp+ssl"},
    .default_port = 15674,
    .base = &stomp_plugin};

}  // namespace warren::config
