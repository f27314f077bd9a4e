// Carries the queries of stream readers to a replica on this node or on another. Any thread.
#pragma once

#include "broker/cluster/lane/lanes.h"
#include "broker/queue_group/reads/replica_query.h"

namespace warren::cluster {

void ask_own_replica(Lanes& lanes, const queue_group::ReplicaQuery& query,
                     queue_group::ReplicaAsker asker);
// The verdict is `unavailable` if the node does not answer. REQUIRES: query.wait is not `never`.
void ask_remote_replica(peers::Wire& wire, NodeId node, const queue_group::ReplicaQuery& query,
                        std::function<void(queue_group::ReplicaAnswer)> done);
// Lets other nodes ask this node's replicas.
void answer_log_queries(peers::Wire& wire, Lanes& lanes);

}  // namespace warren::cluster
