// Finds the consumers of a stream that its leader does not know, for a deletion with if-unused:
// connections that read from any replica, and Kafka's groups that have the partition assigned.
#pragma once

#include "broker/service/reactor_context.h"

namespace warren::kafka {

// `ask_nodes` finds the connections, and may answer on any thread. The search fails with 541 if a
// node or a coordinator is silent.
service::ReactorContext::ReaderSearch reader_search(
    service::ReactorContext& context, service::ReactorContext::ReaderSearch ask_nodes);

}  // namespace warren::kafka
