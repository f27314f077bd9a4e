// The entry point of MQTT, for TCP and WebSocket listeners. Any thread.
#pragma once

#include "broker/net/listener.h"
#include "broker/protocols/mqtt/settings.h"
#include "broker/service/reactor_contexts.h"

namespace warren::mqtt {

// REQUIRES: the listener has the reactors of `contexts`, in the same order.
net::ConnectionFactory connection_factory(const service::ReactorContexts& contexts,
                                          const Settings& settings);

}  // namespace warren::mqtt
