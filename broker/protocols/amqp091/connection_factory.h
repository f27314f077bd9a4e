// The entry point of AMQP 0-9-1: what a net::Listener needs to serve this protocol. Any thread.
#pragma once

#include "broker/net/listener.h"
#include "broker/protocols/amqp091/settings.h"
#include "broker/protocols/common/handover.h"
#include "broker/service/reactor_contexts.h"

namespace warren::amqp091 {

// Clients that send an AMQP 1.0 header go to `start_amqp10`, or are refused if it is empty.
// REQUIRES: the listener has the reactors of `contexts`, in the same order.
net::ConnectionFactory connection_factory(const service::ReactorContexts& contexts,
                                          const Settings& settings,
                                          const protocols::TakeOver& start_amqp10 = {});

}  // namespace warren::amqp091
