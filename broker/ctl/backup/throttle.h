// Throttle: limits a backup to a share of the time while clients publish or consume. A share adapts
// to the hardware, which a fixed rate would not. One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "broker/ctl/backup/cluster_api.h"

namespace warren::ctl::backup {

class Throttle {
 public:
  static constexpr std::int64_t default_percent = 10;

  struct Environment {
    std::function<Clock::time_point()> now;
    std::function<void(Clock::duration)> sleep;
    // The messages published and delivered so far, or nothing if the cluster does not answer.
    std::function<std::optional<std::int64_t>()> count_traffic;
  };

  // REQUIRES: --share, or `percent`, is from 1 to 100.
  explicit Throttle(const Options& options);
  Throttle(std::int64_t percent, Environment environment);

  // Sleeps in proportion to the time since the last call.
  void rest();
  void suspend(bool suspended);

 private:
  void watch_clients();

  const std::int64_t percent_;
  const Environment environment_;
  bool is_suspended_ = false, has_traffic_ = false;
  std::optional<std::int64_t> traffic_;
  Clock::time_point working_since_, next_watch_;
};

}  // namespace warren::ctl::backup
