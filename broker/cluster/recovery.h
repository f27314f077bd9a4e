// Forced recovery: decides from the replicas that are left which groups cannot elect a leader, and
// whose log each of these goes on with. Pure. Design §1 ("Forced recovery").
#pragma once

#include <map>
#include <vector>

#include "broker/catalog/roster.h"
#include "raft/ports.h"

namespace warren::cluster {

struct ReplicaReport {
  raft::MemberId member;
  raft::Status status;  // its term, what is durable, its configuration, whether it abstains
  Stamp stamp;          // of the last entry that it has applied
};

struct Survey {
  std::vector<NodeId> nodes;  // that have answered, in order
  std::map<GroupId, std::vector<ReplicaReport>> groups;
};

// Each with the time up to which its log has surely survived; no time: nothing has.
std::map<GroupId, Stamp> groups_without_majority(const Survey& survey,
                                                 const catalog::Roster& roster);
// The node with the newest catalog, where no leader will bring that to `self`; else nobody.
NodeId newer_catalog(const Survey& survey, NodeId self);
// All but the ids.
catalog::Recover plan_recovery(const Survey& survey);
// Nothing: these octets are no such command.
std::optional<catalog::Recover> decode_recovery(std::string_view octets);

}  // namespace warren::cluster
