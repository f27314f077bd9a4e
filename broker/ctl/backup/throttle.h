// Throttle: limits a backup to a share of the time while clients publish or consume. A share adapts
// to the hardware, which a fixed rate would not. One thread.
#pragma once

#include <cstdint>

#include "broker/ctl/backup/cluster_api.h"

namespace warren::ctl::backup {

class Throttle {
 public:
  static constexpr std::int64_t default_percent = 10;

  // REQUIRES: --share is from 1 to 100.
  explicit Throttle(const Options& options);

  // Sleeps in proportion to the time since the last call.
  void rest();
  void suspend(bool suspended);

 private:
  void watch_clients();

  const Options& options_;
  const std::int64_t percent_;
  bool is_suspended_ = false, has_traffic_ = false;
  std::int64_t traffic_ = 0;  // messages published and delivered
  Clock::time_point working_since_ = Clock::now(), next_watch_;
};

}  // namespace warren::ctl::backup
