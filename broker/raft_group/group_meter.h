// GroupMeter: what monitoring wants to know of one group and Raft does not keep: elections, times
// of commits, the last sign of a majority. Nothing is decided by it. Owned by a Group; pure.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "broker/base/clock.h"
#include "broker/metrics/histogram.h"
#include "raft/message.h"
#include "raft/ports.h"

namespace warren::raft_group {

class GroupMeter {
 public:
  explicit GroupMeter(BootTime now) : majority_at_(now) {}

  void on_status(const raft::Status& status);
  void on_message(const raft::Message& message, BootTime now);
  // Its time begins with the end of the turn.
  void on_proposed(raft::Index index) { proposed_.push_back({index, never}); }
  // `led_at`: as Ports::led_at.
  void end_turn(std::optional<BootTime> led_at, BootTime now);
  void on_applied(raft::Index index, BootTime now);

  // Terms in which this member has known a leader, since it started.
  std::uint64_t elections() const { return elections_; }
  // From proposing to applying, of this member's own entries.
  const metrics::Histogram& commit_times_ns() const { return commit_times_ns_; }
  BootTime last_commit_time() const { return last_commit_time_; }
  // A leader: since a majority answered it. Any other: since it heard a leader, or was one.
  BootTime since_majority(BootTime now) const;

 private:
  struct Proposed {
    raft::Index index;
    BootTime at{};
  };

  raft::Term term_, term_with_leader_;
  bool is_majority_ = false;  // it leads, and is the only voter
  std::uint64_t elections_ = 0;
  BootTime majority_at_;
  std::deque<Proposed> proposed_;  // as many as Raft lets be uncommitted
  metrics::Histogram commit_times_ns_;
  BootTime last_commit_time_{};
};

}  // namespace warren::raft_group
