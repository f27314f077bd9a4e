// CommittedLogs: every committed entry of every group, and when it was first appended and first
// committed. The archive's checks compare with this, and with nothing that the archive records.
#pragma once

#include <map>
#include <tuple>
#include <vector>

#include "tests/simulation/sim_store.h"
#include "tests/simulation/world.h"

namespace warren::simulation {

class CommittedLogs {
 public:
  struct Committed {
    raft::Entry entry;
    BootTime appended_at{}, committed_at{};
  };

  explicit CommittedLogs(World& world) : world_(world) {}

  void on_append(GroupId group, const raft::Entry& entry) {
    appended_at_.try_emplace({group, entry.index, entry.term}, world_.now());
  }
  // The replica with that disk knows that its log is committed up to `commit`.
  void on_commit(GroupId group, raft::Index commit, const GroupDisk& disk) {
    for (std::vector<Committed>& log = logs_[group]; log.size() < commit.value;) {
      const auto found = disk.entries.find(raft::Index(log.size() + 1));
      if (found == disk.entries.end()) return;
      const raft::Entry& entry = found->second;
      log.push_back({entry, appended_at_.at({group, entry.index, entry.term}), world_.now()});
    }
  }

  // Returns null if that entry is not committed yet.
  const Committed* find(GroupId group, raft::Index index) const {
    const auto log = logs_.find(group);
    if (log == logs_.end() || index.value == 0 || index.value > log->second.size()) return nullptr;
    return &log->second[index.value - 1];
  }
  // The last committed entry of each group, by its id.
  std::vector<raft::Index> ends() const {
    std::vector<raft::Index> all;
    for (const auto& [group, log] : logs_) {
      all.resize(group.value);
      all.emplace_back(log.size());
    }
    return all;
  }

 private:
  World& world_;
  std::map<std::tuple<GroupId, raft::Index, raft::Term>, BootTime> appended_at_;
  std::map<GroupId, std::vector<Committed>> logs_;
};

}  // namespace warren::simulation
