// Defines the replicated part of Kafka's transactions for a node, with the worker that sends the
// markers and the commands that its leaders report.
#pragma once

#include "broker/service/backend/part_worker.h"

namespace warren::kafka {

// Every node needs it, even if it accepts no Kafka connections.
service::PartDefinition transaction_part_definition();

}  // namespace warren::kafka
