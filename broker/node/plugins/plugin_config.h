// Derives the configuration of the MQTT and STOMP front ends from the node's settings. Any thread.
#pragma once

#include <memory>

#include "broker/config/settings.h"
#include "broker/net/listener.h"
#include "broker/protocols/mqtt/settings.h"
#include "broker/protocols/stomp/settings.h"

namespace warren {

mqtt::Settings mqtt_settings(const config::Settings& settings);
stomp::Settings stomp_settings(const config::Settings& settings);

// Call it just before the listener is opened, like amqp_listener_options().
net::ListenerOptions plugin_listener_options(const config::Settings& settings,
                                             const config::Plugin& plugin,
                                             const std::shared_ptr<tls::ServerContext>& tls);

}  // namespace warren
