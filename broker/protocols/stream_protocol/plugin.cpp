#include "broker/protocols/stream_protocol/plugin.h"

#include <algorithm>
#include <cstdint>

#include "broker/config/plugins/plugin_listeners.h"
#include "broker/protocols/common/connection_factory.h"
#include "broker/protocols/stream_protocol/connection.h"

namespace warren::stream_protocol {

namespace {

AdvertisedListener advertised_listener(const config::Settings& settings,
                                       config::Transport transport) {
  const config::Plugin& plugin = config::stream_protocol_plugin;
  const config::Endpoint at =
      config::advertised_address(settings, plugin, transport).value_or(config::Endpoint());
  const auto& listener =
      transport == config::Transport::tls ? plugin.tls_listener : plugin.listener;
  return {std::string(listener.name), {at.host, at.port}};
}

bool allows_anonymous(const config::Settings& settings) {
  const auto is_anonymous = [](const auto& entry) { return entry.second == "ANONYMOUS"; };
  return settings.mechanisms.empty() || std::ranges::any_of(settings.mechanisms, is_anonymous);
}

}  // namespace

net::ConnectionFactory make_factory(const protocols::PluginContext& node) {
  const config::Settings& settings = node.settings;
  Settings front_end{node.common};
  front_end.plain_listener = advertised_listener(settings, config::Transport::tcp);
  front_end.tls_listener = advertised_listener(settings, config::Transport::tls);
  front_end.rabbitmq_version = settings.rabbitmq_version;
  front_end.frame_max = static_cast<std::uint32_t>(
      settings.stream_frame_max != 0 ? settings.stream_frame_max : config::largest_stream_frame);
  front_end.publish_frame_max = config::largest_stream_frame;
  front_end.heartbeat_seconds = static_cast<std::uint16_t>(settings.stream_heartbeat_s);
  front_end.handshake_timeout = settings.stream_login_timeout;
  front_end.request_timeout = settings.stream_request_timeout;
  front_end.initial_frame_max = node.login_frame_max();
  if (const auto user = node.anonymous_credentials("", ""); user && allows_anonymous(settings))
    front_end.mechanisms.push_back(auth::anonymous_mechanism(*user));
  return protocols::make_connection_factory<Connection>(node.reactor_contexts, front_end);
}

}  // namespace warren::stream_protocol
