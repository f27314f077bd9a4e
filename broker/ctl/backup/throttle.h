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
  explicit Throttle(const Options& options)
      : options_(options), percent_(options.number("--share", default_percent)) {}

  // Sleeps in proportion to the time since the last call.
  void rest();
  void suspend(bool suspended);

 private:
  void watch_clients();

  const Options& options_;
  const std::int64_t percent_;
  bool is_suspended_ = false, has_traffic_ = true;
  std::int64_t traffic_ = -1;  // messages published and delivered; -1: unknown
  Clock::time_point working_since_ = Clock::now(), next_watch_;
};

}  // namespace warren::ctl::backup
