// Finds the consumers of a stream that its leader does not know, for a deletion with if-unused:
// connections that read from any replica, and Kafka's groups that have the partition assigned.
#pragma once

#include "broker/inspect/inspector.h"
#include "broker/service/reactor_context.h"

namespace warren::kafka {

// Both must outlive the context's reactor. The search fails with 541 if a coordinator is silent.
service::ReactorContext::ReaderSearch reader_search(service::ReactorContext& context,
                                                    inspect::Inspector& inspector);

}  // namespace warren::kafka
