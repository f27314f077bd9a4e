// ReplicaLag: tells whether a follower keeps up with its leader, from the applied index that each
// heartbeat carries. A follower that hears no heartbeats does not. Owned by a Group; pure.
#pragma once

#include <algorithm>
#include <optional>

#include "broker/base/clock.h"
#include "broker/base/ids.h"

namespace warren::raft_group {

class ReplicaLag {
 public:
  explicit ReplicaLag(BootTime limit) : limit_(limit) {}

  // One heartbeat is timed at once. Later ones must not replace it, or a follower that is always
  // one heartbeat behind would never count as current.
  void on_heartbeat(EntryIndex leader_applied, EntryIndex applied, BootTime now) {
    on_applied(applied);
    if (!target_) target_ = {leader_applied, now};
    on_applied(applied);
  }
  void on_applied(EntryIndex applied) {
    if (!target_ || applied < target_->applied) return;
    note_current(target_->at);
    target_.reset();
  }
  void note_current(BootTime at) { current_at_ = std::max(current_at_.value_or(at), at); }

  // True if the replica has everything that its leader had applied at most the limit ago.
  bool is_current(BootTime now) const { return current_at_ && now - *current_at_ <= limit_; }

 private:
  struct Target {
    EntryIndex applied;
    BootTime at{};
  };

  const BootTime limit_;
  std::optional<Target> target_;
  std::optional<BootTime> current_at_;
};

}  // namespace warren::raft_group
