#include "broker/config/plugins/mqtt/mqtt_plugin.h"

#include "broker/config/rabbitmq/erlang_term.h"
#include "broker/config/tables/rows.h"

namespace warren::config {

namespace tables {

namespace {

constexpr std::uint64_t largest_mqtt_packet = 268'435'455;

Rows mqtt_login_rows() {
  return {
      {"mqtt.vhost", Unit::text, &S::mqtt_vhost,
       "The virtual host of MQTT clients, unless their user name, port or certificate selects one"},
      {"mqtt.allow_anonymous", Unit::flag, &S::mqtt_allow_anonymous,
       "Whether MQTT clients may connect without a user name"},
      {"mqtt.default_user", Unit::text, &S::mqtt_default_user,
       "The user of MQTT clients without a user name. If unset, it is anonymous_login_user"},
      {"mqtt.default_pass", Unit::text, &S::mqtt_default_pass,
       "The password of mqtt.default_user. If unset, it is anonymous_login_pass"},
      {"mqtt.ignore_colons_in_username", Unit::flag, &S::mqtt_ignore_colons_in_username,
       "Whether a colon is an ordinary part of a user name, and does not select a virtual host"},
      {"mqtt.disconnect_on_unauthorized", Unit::flag, &S::mqtt_disconnect_on_unauthorized,
       "Whether a client is disconnected when it publishes or subscribes without permission"},
      {"mqtt.ssl_cert_login", Unit::flag, &S::mqtt_certificate_login,
       "Whether a client without a user name logs in with its certificate. See "
       "ssl_cert_login_from"},
      {"mqtt.ssl_cert_client_id_from", Unit::choice, &S::mqtt_client_id_from,
       "The part of a client's certificate that its client id must equal", 0, any,
       "none|distinguished_name|common_name|subject_alternative_name|subject_alt_name"},
      {"mqtt.ssl_cert_login_san_type", Unit::choice, &S::mqtt_client_id_san_type,
       "The type of the subject alternative name that is the client id", 0, any,
       "dns|ip|email|uri|other_name"},
      {"mqtt.ssl_cert_login_san_index", Unit::none, &S::mqtt_client_id_san_index,
       "Which subject alternative name of that type is the client id, counted from 0"},
      {"mqtt.login_timeout", Unit::milliseconds, &S::mqtt_login_timeout,
       "The time that an MQTT client has to log in", 100, hour_ms},
      {"mqtt.max_packet_size_unauthenticated", Unit::bytes,
       &S::mqtt_max_packet_size_unauthenticated, "The largest CONNECT packet", 1,
       largest_mqtt_packet},
  };
}

Rows mqtt_messaging_rows() {
  return {
      {"mqtt.max_packet_size_authenticated", Unit::bytes, &S::mqtt_max_packet_size,
       "The largest packet that an MQTT client may send after its login", 1, largest_mqtt_packet},
      {"mqtt.exchange", Unit::text, &S::mqtt_exchange,
       "The topic exchange that MQTT clients publish and subscribe to"},
      {"mqtt.exact_topics", Unit::flag, &S::mqtt_exact_topics,
       "Whether topics match as the MQTT specification says. If false, a dot separates topic "
       "levels too, as in RabbitMQ"},
      {"mqtt.sparkplug", Unit::flag, &S::mqtt_sparkplug,
       "Whether the dot in a Sparkplug namespace such as spBv1.0 becomes ___ in routing keys"},
      {"mqtt.max_session_expiry_interval_seconds", Unit::seconds, &S::mqtt_max_session_expiry_s,
       "The longest time that the session of a disconnected client is kept. The value infinity "
       "removes the limit",
       0, UINT32_MAX},
      {"mqtt.max_keepalive_seconds", Unit::seconds, &S::mqtt_max_keepalive_s,
       "The longest keep-alive interval that an MQTT 5 client may use. 0 means no limit", 0,
       UINT16_MAX},
      {"mqtt.topic_alias_maximum", Unit::none, &S::mqtt_topic_alias_maximum,
       "The maximum number of topic aliases of a connection, in each direction", 0, UINT16_MAX},
      {"mqtt.receive_maximum", Unit::none, &S::mqtt_receive_maximum,
       "The maximum number of unacknowledged QoS 1 and 2 messages from a client", 1, UINT16_MAX},
      {"mqtt.max_subscriptions", Unit::none, &S::mqtt_max_subscriptions,
       "The maximum number of subscriptions of a session. A session that has more keeps them", 1,
       UINT32_MAX},
      {"mqtt.prefetch", Unit::none, &S::mqtt_prefetch,
       "The maximum number of unacknowledged QoS 1 and 2 messages to a client. 0 leaves the limit "
       "to the client",
       0, UINT16_MAX},
      {"mqtt.mailbox_soft_limit", Unit::none, &S::mqtt_mailbox_soft_limit,
       "The number of QoS 0 messages that wait for a slow client, beyond an allowance for bursts. "
       "The oldest are then dropped. 0 means no limit",
       0, UINT32_MAX},
      {"mqtt.durable_queue_type", Unit::choice, &S::mqtt_durable_queue_type,
       "The type of the queues of persistent sessions. Both types are replicated", 0, any,
       "classic|quorum"},
      {"mqtt.message_interceptors.incoming.set_client_id_annotation.enabled", Unit::flag,
       &S::stamps_mqtt_client_id,
       "Whether each message from an MQTT client gets the header x-opt-mqtt-client-id"},
  };
}

}  // namespace

}  // namespace tables

std::vector<Setting> mqtt_rows() {
  tables::Rows rows = tables::mqtt_login_rows();
  const tables::Rows messaging = tables::mqtt_messaging_rows();
  rows.insert(rows.end(), messaging.begin(), messaging.end());
  return rows;
}

std::optional<TextPair> translate_mqtt_term(std::string_view key, const Term& /*value*/) {
  if (key != "mqtt.message_interceptors.rabbit_mqtt_msg_interceptor_client_id") return std::nullopt;
  return TextPair{"mqtt.message_interceptors.incoming.set_client_id_annotation.enabled", "true"};
}

}  // namespace warren::config
