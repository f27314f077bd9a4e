// The survey: asks every node that can be reached what its replicas hold. It needs no leader of any
// group. Any thread.
#pragma once

#include <functional>
#include <memory>

#include "broker/cluster/lanes.h"
#include "broker/cluster/recovery.h"

namespace warren::cluster {

// From now on. REQUIRES: the lanes have loaded their groups.
void answer_surveys(peers::Wire& wire, const Lanes& lanes, std::uint64_t cluster_id, NodeId self);

// `done` comes on the catalog's lane. Its catalog has all of this node's log, committed or not: a
// node that starts without a majority does not know how far that is.
// An error: the picture would be wrong, for a node runs and does not answer, or knows more queues.
using Surveyed =
    std::function<void(const Result<Survey>&, std::shared_ptr<const catalog::Snapshot>)>;
void take_survey(peers::Wire& wire, const Lanes& lanes, std::uint64_t cluster_id, Surveyed done);

}  // namespace warren::cluster
