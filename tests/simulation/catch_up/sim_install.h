// SimInstall: the follower's end of one snapshot stream. It takes the same steps as
// cluster::PendingInstall, over a SimStore. Its process owns it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/ids.h"
#include "broker/raft_group/group.h"
#include "raft/types.h"

namespace warren::simulation {

class Cluster;
class Process;

// The fields of proto::SnapshotPart.
struct SimPart {
  raft::Term term;
  std::optional<std::uint64_t> cluster_id;
  std::optional<raft::SnapshotMeta> snapshot;  // nothing while entries are staged
  raft::Index after, through;
  std::vector<raft::Entry> entries;
  std::optional<std::map<std::string, std::string>> state;  // only the last part has it
};

class SimInstall {
 public:
  using Taken = std::function<void(bool)>;

  SimInstall(Cluster& cluster, Process& process, GroupId group, raft::MemberId member)
      : cluster_(cluster), process_(process), id_(group), member_(member) {}

  // Both post their work to the group's reactor. One part at a time.
  void take(SimPart part, Taken done);
  void end();

 private:
  raft_group::Group* find_group();
  void stage(const SimPart& part);
  bool begin(const SimPart& part);
  void put(const SimPart& part);
  bool has_lost_entries();
  void when_room();
  void commit(const SimPart& last);
  void finish(raft_group::Group& group, const raft::SnapshotMeta& meta);
  void crash(const char* rare_case);
  void answer(bool is_good);
  void cancel();

  Cluster& cluster_;
  Process& process_;
  const GroupId id_;
  const raft::MemberId member_;
  Taken done_;           // set while a part is being taken
  raft::Index applied_;  // when the install began
  bool is_installing_ = false;
  bool had_entries_ = false;
  bool has_ended_ = false;
};

}  // namespace warren::simulation
