#include "broker/protocols/mqtt/plugin.h"

#include <cstdint>

#include "broker/protocols/mqtt/connection_factory.h"

namespace warren::mqtt {

namespace {

void set_login_settings(const protocols::PluginContext& node, Settings& front_end) {
  const config::Settings& settings = node.settings;
  front_end.handshake_timeout = settings.mqtt_login_timeout;
  front_end.vhost = settings.mqtt_vhost;
  front_end.find_in_json = node.find_in_json;
  front_end.ignore_colons_in_username = settings.mqtt_ignore_colons_in_username;
  front_end.disconnect_on_unauthorized = settings.mqtt_disconnect_on_unauthorized;
  if (settings.mqtt_allow_anonymous)
    front_end.anonymous =
        node.anonymous_credentials(settings.mqtt_default_user, settings.mqtt_default_pass);
  if (settings.mqtt_certificate_login)
    front_end.certificate_login = node.certificate_mechanism(settings.auth.certificate_login);
  if (settings.mqtt_client_id_from != "none")
    front_end.certificate_client_id =
        node.certificate_mechanism({settings.mqtt_client_id_from, settings.mqtt_client_id_san_type,
                                    settings.mqtt_client_id_san_index});
}

}  // namespace

net::ConnectionFactory make_factory(const protocols::PluginContext& node) {
  const config::Settings& settings = node.settings;
  Settings front_end{node.common};
  set_login_settings(node, front_end);
  front_end.exchange = settings.mqtt_exchange;
  front_end.max_packet_size_unauthenticated =
      static_cast<std::uint32_t>(settings.mqtt_max_packet_size_unauthenticated);
  front_end.max_packet_size_authenticated =
      static_cast<std::uint32_t>(settings.mqtt_max_packet_size);
  front_end.max_session_expiry_interval_seconds =
      static_cast<std::uint32_t>(settings.mqtt_max_session_expiry_s);
  front_end.max_keepalive_seconds = static_cast<std::uint16_t>(settings.mqtt_max_keepalive_s);
  front_end.topic_alias_maximum = static_cast<std::uint16_t>(settings.mqtt_topic_alias_maximum);
  front_end.receive_maximum = static_cast<std::uint16_t>(settings.mqtt_receive_maximum);
  front_end.max_subscriptions = static_cast<std::uint32_t>(settings.mqtt_max_subscriptions);
  front_end.prefetch = static_cast<std::uint16_t>(settings.mqtt_prefetch);
  front_end.mailbox_soft_limit = static_cast<std::uint32_t>(settings.mqtt_mailbox_soft_limit);
  front_end.durable_queue_type = settings.mqtt_durable_queue_type;
  front_end.exact_topics = settings.mqtt_exact_topics;
  front_end.sparkplug = settings.mqtt_sparkplug;
  return connection_factory(node.reactor_contexts, front_end);
}

net::websocket::Options websocket_options(const config::Settings& settings) {
  net::websocket::Options options;
  options.subprotocols = {"mqtt", "mqttv3.1"};
  options.requires_subprotocol = true;
  options.request_timeout = settings.mqtt_login_timeout;
  return options;
}

}  // namespace warren::mqtt
