// Schedule: when each message of one producer is due. The times are evenly spaced and do not depend
// on the broker's replies (an open loop). Pure: one thread at a time.
#pragma once

#include <algorithm>
#include <cstdint>

namespace warren::perf {

class Schedule {
 public:
  // `rate` is in messages per second; with 0, every message is due at once. `phase` delays all
  // messages by this share of the interval, so that several producers do not publish together.
  Schedule(double rate, double phase) : interval_ns_(rate > 0 ? 1e9 / rate : 0), phase_(phase) {}

  void start(std::int64_t now_ns) { start_ns_ = now_ns; }

  // Messages are numbered from 0.
  std::int64_t due_ns(std::uint64_t message) const {
    constexpr double never_ns = 1e18;  // keeps a tiny rate from overflowing
    const double offset_ns = (static_cast<double>(message) + phase_) * interval_ns_;
    return start_ns_ + static_cast<std::int64_t>(std::min(never_ns, offset_ns));
  }

  // Records whether a full confirm window or socket keeps the producer from publishing.
  void set_blocked(bool blocked) { blocked_ = blocked; }

  // The time from which the latency of a message that is published now counts. Waiting for the
  // broker is part of the latency, but the lateness of the producer's own timer is not.
  std::int64_t timestamp_ns(std::uint64_t message, std::int64_t now_ns) const {
    return blocked_ && interval_ns_ > 0 ? due_ns(message) : now_ns;
  }

 private:
  double interval_ns_;
  double phase_;
  std::int64_t start_ns_ = 0;
  bool blocked_ = false;
};

}  // namespace warren::perf
