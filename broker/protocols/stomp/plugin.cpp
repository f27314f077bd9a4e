#include "broker/protocols/stomp/plugin.h"

#include "broker/protocols/stomp/connection_factory.h"

namespace warren::stomp {

net::ConnectionFactory make_factory(const protocols::PluginContext& node) {
  const config::Settings& settings = node.settings;
  Settings front_end{node.common};
  const auto anonymous =
      node.anonymous_credentials(settings.stomp_default_user, settings.stomp_default_pass);
  front_end.default_user = anonymous ? anonymous->user : "";
  front_end.default_pass = anonymous ? anonymous->password : "";
  if (settings.stomp_certificate_login)
    front_end.certificate_login = node.certificate_mechanism(settings.auth.certificate_login);
  front_end.initial_frame_max = node.login_frame_max();
  front_end.handshake_timeout = settings.stomp_login_timeout;
  front_end.implicit_connect = settings.stomp_implicit_connect;
  front_end.hide_server_info = settings.stomp_hide_server_info;
  front_end.default_vhost = settings.stomp_default_vhost;
  front_end.default_topic_exchange = settings.stomp_topic_exchange;
  front_end.default_nack_requeue = settings.stomp_nack_requeue;
  front_end.max_frame_size = settings.stomp_max_frame_size;
  return connection_factory(node.reactor_contexts, front_end);
}

net::websocket::Options websocket_options(const config::Settings& settings) {
  using net::websocket::Messages;
  net::websocket::Options options;
  options.subprotocols = {"v12.stomp", "v11.stomp", "v10.stomp"};
  options.uses_http_authorization = settings.web_stomp_http_auth;
  options.messages = settings.web_stomp_frame_type == "text" ? Messages::text : Messages::binary;
  options.request_timeout = settings.stomp_login_timeout;
  return options;
}

}  // namespace warren::stomp
