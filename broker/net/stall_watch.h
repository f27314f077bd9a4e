// StallWatch: detects a client that has stopped sending or reading while it is expected to. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/base/clock.h"

namespace warren::net {

class StallWatch {
 public:
  // The client is stalled once it has transferred fewer than `least_bytes` within `timeout`.
  StallWatch(Milliseconds timeout, std::uint64_t least_bytes)
      : timeout_(timeout), least_bytes_(least_bytes) {}

  // Called periodically while progress is expected. `position`: all bytes transferred so far.
  void look(BootTime now, std::uint64_t position) {
    if (!since_ || position >= position_ + least_bytes_) {
      since_ = now;
      position_ = position;
    }
    is_stalled_ = now - *since_ >= timeout_;
  }
  // Called when no progress is expected, so that the wait does not count as a stall.
  void reset() {
    since_.reset();
    is_stalled_ = false;
  }
  bool is_stalled() const { return is_stalled_; }
  // For how long look() has seen no progress.
  BootTime idle_for(BootTime now) const { return now - since_.value_or(now); }

 private:
  const Milliseconds timeout_;
  const std::uint64_t least_bytes_;
  std::optional<BootTime> since_;
  std::uint64_t position_ = 0;
  bool is_stalled_ = false;
};

}  // namespace warren::net
