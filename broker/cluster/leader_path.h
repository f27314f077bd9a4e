// LeaderPath: decides which node one session takes for its group's leader, and when it tries the
// next. Owned by Sessions, on the group's reactor.
#pragma once

#include <memory>

#include "broker/catalog/snapshot.h"
#include "broker/peers/wire.h"
#include "broker/raft_group/group_set.h"

namespace warren::cluster {

// What a lane knows of who leads.
struct Leaders {
  NodeId self;
  const raft_group::GroupSet& groups;
  const peers::Wire& wire;
  std::shared_ptr<const catalog::Snapshot> catalog = std::make_shared<const catalog::Snapshot>();

  NodeId of(GroupId group) const;  // nobody: unknown
  // A replica that the group may have let go, or has not taken in yet, is not told who leads.
  bool is_told(GroupId group) const;
};

class LeaderPath {
 public:
  explicit LeaderPath(GroupId group) : group_(group) {}

  NodeId node() const { return node_; }  // nobody: it seeks
  // The stream ended; the leader may be `hint`.
  void lose(NodeId hint, BootTime now);
  void hurry() { retry_at_ = BootTime(0); }
  // True: node() is new, and the session connects to it now.
  bool find(const Leaders& leaders, BootTime now);

 private:
  const GroupId group_;
  NodeId node_;
  NodeId hint_;
  BootTime retry_at_{0};
  std::size_t turn_ = 0;
};

}  // namespace warren::cluster
