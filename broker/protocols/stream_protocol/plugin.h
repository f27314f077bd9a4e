// Configures the stream protocol's front end from the node's settings. Any thread.
#pragma once

#include "broker/net/listener.h"
#include "broker/protocols/common/plugin_context.h"

namespace warren::stream_protocol {

net::ConnectionFactory make_factory(const protocols::PluginContext& node);

}  // namespace warren::stream_protocol
