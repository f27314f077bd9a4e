// QuorumLatency: decides that a leader's link to its quorum has become slow, from the round-trip
// times of its heartbeats. It reports only a change from fast to slow within one term, so a network
// that is slow everywhere does not cause one election after another. Owned by Raft; pure.
#pragma once

#include <algorithm>
#include <cstdint>

#include "raft/config.h"

namespace warren::raft {

class QuorumLatency {
 public:
  explicit QuorumLatency(const Config& config)
      : period_(config.election_min_ticks),
        limit_(std::max(period_ / 3, 3 * config.heartbeat_ticks)) {}

  // Call on each tick, with the newest heartbeat round that was sent and the newest that a quorum
  // has answered. Returns true once, when round trips have been slow for an election timeout.
  bool tick(std::uint64_t sent, std::uint64_t confirmed) {
    if (confirmed >= round_) {
      if (age_ > 0) slow_ticks_ = age_ > limit_ ? std::min(slow_ticks_ + age_, period_) : 0;
      round_ = sent;
      age_ = 0;
    }
    if (confirmed < round_) ++age_;
    if (!is_armed_) {
      wait_for_fast_period();
      return false;
    }
    if (age_ <= limit_ || slow_ticks_ + age_ < period_) return false;
    is_armed_ = false;
    fast_ticks_ = 0;
    return true;
  }

 private:
  static constexpr std::uint32_t periods_after_slowness = 30;

  // If a new leader's round trips are slow too, the cause is not one link, and may well return.
  void wait_for_fast_period() {
    was_slow_ |= age_ > limit_;
    fast_ticks_ = age_ > limit_ / 2 ? 0 : fast_ticks_ + 1;
    is_armed_ = fast_ticks_ >= period_ * (was_slow_ ? periods_after_slowness : 1);
  }

  std::uint32_t period_;
  std::uint32_t limit_;      // a longer round trip is slow
  std::uint64_t round_ = 0;  // the one round that is being timed
  std::uint32_t age_ = 0;
  std::uint32_t slow_ticks_ = 0;  // the sum of the consecutive slow round trips before it
  std::uint32_t fast_ticks_ = 0;
  bool is_armed_ = false, was_slow_ = false;
};

}  // namespace warren::raft
