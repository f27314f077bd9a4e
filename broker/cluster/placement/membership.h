// One safe step from a group's configuration towards the members that the catalog desires. Pure;
// asked by the group's ReplicaMover. Raft thesis §4.1 (one at a time), §4.2.1 (learners catch up
// first).
#pragma once

#include <span>
#include <variant>

#include "broker/catalog/definitions.h"
#include "raft/ready.h"
#include "raft/types.h"

namespace warren::cluster {

raft::MemberId member_of(const catalog::MemberAssignment& assignment);
raft::Configuration configuration_of(std::span<const catalog::MemberAssignment> members);

// It answers, and has the log up to `commit`.
bool has_caught_up(std::span<const raft::MemberProgress> progress, raft::MemberId member,
                   raft::Index commit);

// It is not expected back: its node has another disk, or is dead and being forgotten. `node` is
// null if the catalog no longer has it.
bool is_gone(raft::MemberId member, const catalog::NodeInfo* node);

struct ProposeConfiguration {
  raft::Configuration configuration;
};
// This leader is to lose its vote: somebody else must lead first.
struct HandOver {
  raft::MemberId to;
};
using MembershipStep = std::variant<std::monostate, ProposeConfiguration, HandOver>;

// `progress`: as the leader `self` sees the members; `commit`: its commit index of a moment ago.
// `gone`: the voters for which is_gone() holds.
MembershipStep next_membership_step(const raft::Configuration& current,
                                    std::span<const catalog::MemberAssignment> desired,
                                    std::span<const raft::MemberProgress> progress,
                                    raft::MemberId self, raft::Index commit,
                                    std::span<const raft::MemberId> gone = {});

}  // namespace warren::cluster
