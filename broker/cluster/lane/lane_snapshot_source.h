// Answers the transfer of a snapshot from the leader's replica, on its lane.
#pragma once

#include "broker/base/ids.h"
#include "broker/peers/snapshot_source.h"
#include "raft/types.h"

namespace warren::cluster {

class Lane;

// For the leader of `term`. Call it on the lane, when the snapshot is asked for.
peers::WithSnapshotSource snapshot_source(Lane& lane, GroupId group, raft::Term term,
                                          raft::MemberId follower);

}  // namespace warren::cluster
