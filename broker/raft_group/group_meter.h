// GroupMeter: the statistics of one group that Raft does not keep: elections, commit latency, and
// the last contact with a quorum. Used only for monitoring. Owned by a Group; pure.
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
  // The entry's commit latency is measured from the end of the turn.
  void on_proposed(raft::Index index) { proposed_.push_back({index, never}); }
  // `led_at` is the value of Ports::led_at.
  void end_turn(std::optional<BootTime> led_at, BootTime now);
  void on_applied(raft::Index index, BootTime now);
  void on_entry_size(std::uint64_t bytes);  // of each applied entry

  // The mean size of the last few thousand applied entries; 0 before the first.
  std::uint64_t mean_entry_bytes() const { return entries_ == 0 ? 0 : entry_bytes_ / entries_; }

  // The number of terms in which this member has known a leader since it started.
  std::uint64_t elections() const { return elections_; }
  // The time from proposing to applying, for the entries that this member proposed.
  const metrics::Histogram& commit_times_ns() const { return commit_times_ns_; }
  BootTime last_commit_time() const { return last_commit_time_; }
  // On a leader, the time since a quorum answered it. On other members, the time since they last
  // heard from a leader or were the leader.
  BootTime since_majority(BootTime now) const;

 private:
  struct Proposed {
    raft::Index index;
    BootTime at{};
  };

  raft::Term term_, term_with_leader_;
  bool is_majority_ = false;  // this member is the leader and the only voter
  std::uint64_t elections_ = 0;
  BootTime majority_at_;
  std::deque<Proposed> proposed_;  // bounded by Raft's limit on uncommitted entries
  metrics::Histogram commit_times_ns_;
  BootTime last_commit_time_{};
  std::uint64_t entries_ = 0, entry_bytes_ = 0;
};

}  // namespace warren::raft_group
