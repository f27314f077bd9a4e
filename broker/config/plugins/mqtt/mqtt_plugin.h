// The descriptors of MQTT over TCP and WebSocket, and its settings. Plain values: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/clock.h"
#include "broker/config/plugins/plugin.h"

namespace warren::config {

struct MqttSettings {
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
  std::uint64_t mqtt_max_subscriptions = 65536;
  std::uint64_t mqtt_prefetch = 10;
  std::uint64_t mqtt_mailbox_soft_limit = 200;
  std::string mqtt_durable_queue_type = "classic";
  bool mqtt_exact_topics = true;
  bool mqtt_sparkplug = false;
  bool stamps_mqtt_client_id = false;
};

std::vector<Setting> mqtt_rows();
std::optional<TextPair> translate_mqtt_term(std::string_view key, const Term& value);

inline constexpr std::string_view mqtt_own_keys[] = {"exact_topics", "max_keepalive_seconds",
                                                     "max_subscriptions", "receive_maximum"};
inline constexpr TextPair mqtt_id_column{"client_id", "client_properties.client_id"};
inline constexpr TextPair mqtt_columns[] = {{"clean_sess", "client_properties.clean_sess"},
                                            {"will_msg", "client_properties.will_msg"},
                                            {"exchange", "client_properties.exchange"}};

inline constexpr Plugin mqtt_plugin{
    .name = "rabbitmq_mqtt",
    .key_prefix = "mqtt",
    .title = "MQTT",
    .listener = {"mqtt", "MQTT",
                 "mqtt3.1 mqtt3.1.1 mqtt31 mqtt311 mqtt3_1 mqtt3_1_1 mqtt5 mqtt5.0 mqtt50"},
    .tls_listener = {"mqtt/ssl", "MQTT over TLS", "mqtts mqtt/tls mqtt+tls mqtt+ssl"},
    .default_port = 1883,
    .rows = mqtt_rows,
    .own_keys = mqtt_own_keys,
    .translate_term = translate_mqtt_term,
    .connections = {"list_mqtt_connections", "Lists the MQTT connections over TCP",
                    "client_id user", "Listing MQTT connections ...", mqtt_id_column,
                    mqtt_columns}};

inline constexpr Plugin web_mqtt_plugin{
    .name = "rabbitmq_web_mqtt",
    .key_prefix = "web_mqtt",
    .title = "Web MQTT",
    .listener = {"http/web-mqtt", "MQTT over WebSockets", "webmqtt web-mqtt web_mqtt"},
    .tls_listener = {"https/web-mqtt", "MQTT over WebSockets and TLS (HTTPS)",
                     "webmqtt/tls web-mqtt/tls webmqtt/ssl web-mqtt/ssl webmqtt+tls web-mqtt+tls "
                     "webmqtt+ssl web-mqtt+ssl"},
    .default_port = 15675,
    .base = &mqtt_plugin,
    .connections = {"list_web_mqtt_connections", "Lists the MQTT connections over WebSocket",
                    "client_id user", "Listing Web MQTT connections ...", mqtt_id_column,
                    mqtt_columns}};

}  // namespace warren::config
