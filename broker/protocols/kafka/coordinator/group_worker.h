// Defines the replicated part of Kafka's groups for a node, with the worker that sends the commands
// for the timeouts and sweeps that its leaders report.
#pragma once

#include "broker/service/backend/part_worker.h"

namespace warren::kafka {

// Every node needs it, even if it accepts no Kafka connections.
service::PartDefinition part_definition();

}  // namespace warren::kafka
