// Configures the MQTT front end from the node's settings. Any thread.
#pragma once

#include "broker/net/listener.h"
#include "broker/net/websocket/upgrade.h"
#include "broker/protocols/common/plugin_context.h"

namespace warren::mqtt {

net::ConnectionFactory make_factory(const protocols::PluginContext& node);
// The caller adds the path and the allowed origins.
net::websocket::Options websocket_options(const config::Settings& settings);

}  // namespace warren::mqtt
