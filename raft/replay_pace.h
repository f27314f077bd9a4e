// ReplayPace: limits how fast a leader sends old entries to one follower while the group commits
// without it, because clients share the disks and the network. The limit is a rate, or twice the
// log's growth if that is more, so the follower always gains. Part of Progress; pure.
#pragma once

#include <algorithm>
#include <cstdint>

#include "raft/types.h"

namespace warren::raft {

class ReplayPace {
 public:
  void tick(std::uint64_t bytes_per_tick, Index commit) {
    quiet_ticks_ = commit != commit_ ? 0 : std::min(quiet_ticks_ + 1, patience_ticks);
    commit_ = commit;
    const auto bytes = static_cast<std::int64_t>(bytes_per_tick);
    of_time_ = std::min(of_time_ + bytes, patience_ticks * bytes);
  }
  void on_growth(std::uint64_t bytes) {
    of_growth_ = std::min(of_growth_ + (2 * static_cast<std::int64_t>(bytes)), most_of_growth);
  }

  bool allows() const { return quiet_ticks_ == patience_ticks || of_time_ > 0 || of_growth_ > 0; }
  // Both credits pay for everything, but neither keeps the debt of an earlier message.
  void on_sent(std::uint64_t bytes) {
    for (std::int64_t* credit : {&of_time_, &of_growth_})
      *credit = std::max<std::int64_t>(*credit, 0) - static_cast<std::int64_t>(bytes);
  }

 private:
  // After so long without a commit, the group is idle, or needs this follower for its quorum.
  static constexpr std::int64_t patience_ticks = 20;
  static constexpr std::int64_t most_of_growth = 8 << 20;

  Index commit_;
  std::int64_t quiet_ticks_ = patience_ticks;
  std::int64_t of_time_ = 0, of_growth_ = 0;  // bytes that may be sent
};

}  // namespace warren::raft
