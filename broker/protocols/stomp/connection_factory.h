// The entry point of STOMP for a net::Listener, over TCP or WebSocket. Any thread.
#pragma once

#include "broker/net/listener.h"
#include "broker/protocols/stomp/settings.h"
#include "broker/service/reactor_contexts.h"

namespace warren::stomp {

// REQUIRES: the listener has the reactors of `contexts`, in the same order.
net::ConnectionFactory connection_factory(const service::ReactorContexts& contexts,
                                          const Settings& settings);

}  // namespace warren::stomp
