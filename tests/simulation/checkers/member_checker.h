// MemberChecker: a replica is deleted only after its group has committed members without it, and it
// never is a member again. A replacement disk never votes beside the disk that it replaces: the
// group would need it for every quorum.
#pragma once

#include <fmt/format.h>
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "raft/configuration.h"
#include "tests/simulation/world.h"

namespace warren::simulation {

class MemberChecker {
 public:
  explicit MemberChecker(World& world) : world_(world) {}

  void on_committed(GroupId id, const raft::Entry& entry) {
    Group& group = groups_[id];
    if (entry.kind != raft::EntryKind::configuration || entry.index <= group.at) return;
    group.at = entry.index;
    group.members = raft::decode_configuration(entry.bytes()).value_or(raft::Configuration());
    for (const raft::MemberId voter : group.members.voters) {
      std::uint64_t& disk = group.voting_disks.try_emplace(voter.node, voter.disk).first->second;
      if (std::exchange(disk, voter.disk) != voter.disk)
        ++world_.tally["replacement disk promoted"];
    }
    check(id);
    const auto& voters = group.members.voters;  // sorted by node
    if (std::ranges::adjacent_find(voters, {}, &raft::MemberId::node) != voters.end())
      world_.violation(fmt::format("group {}: a replaced disk still has its vote", id));
  }
  void on_deleted(GroupId id, raft::MemberId member) {
    ++world_.tally["replica deleted"];
    groups_[id].deleted.insert(member);
    check(id);
  }

 private:
  struct Group {
    raft::Index at;
    raft::Configuration members;
    std::set<raft::MemberId> deleted;
    std::map<std::uint32_t, std::uint64_t> voting_disks;  // the last of each node
  };

  void check(GroupId id) {
    for (const raft::MemberId member : groups_[id].deleted)
      if (raft::is_member(groups_[id].members, member))
        world_.violation(
            fmt::format("group {}: its member on node {} is deleted", id, member.node));
  }

  World& world_;
  std::map<GroupId, Group> groups_;
};

}  // namespace warren::simulation
