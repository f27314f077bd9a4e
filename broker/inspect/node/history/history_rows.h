// Adds the recorded samples to the rows of a listing. Any thread.
#pragma once

#include "broker/cluster/membership/node_status.h"
#include "broker/inspect/inspector.h"

namespace warren::inspect {

class HistoryRecorder;

// Returns a callback that adds the samples which the scope asks for, and then calls `done`. It
// exists for queues, exchanges, vhosts and nodes. The recorder and the status outlive it.
template <typename Row>
Done<Row> adding_history(HistoryRecorder& recorder, const cluster::NodeStatus& status,
                         const Scope& scope, Done<Row> done);

}  // namespace warren::inspect
