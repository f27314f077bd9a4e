// SimFailures: a machine's records of the steps that have crashed its process. FailingReplicas
// writes them, because a simulated process cannot crash within a turn.
#pragma once

#include <map>
#include <optional>

#include "broker/raft_group/suspension.h"

namespace warren::simulation {

struct SimFailures final : raft_group::FailureRecords {
  std::optional<raft_group::Failure> find(GroupId group) const override {
    const auto found = records.find(group);
    return found == records.end() ? std::nullopt : std::optional(found->second);
  }
  void erase(GroupId group) override { records.erase(group); }
  void on_crash(const raft_group::Failure*) override {}

  std::map<GroupId, raft_group::Failure> records;
};

}  // namespace warren::simulation
