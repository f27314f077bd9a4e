// TimeLeft: estimates when a node will have caught up, from how fast its missing bytes fell during
// the last minute. That covers the pace, the disks and the groups' growth alike. Pure.
#pragma once

#include <chrono>
#include <cmath>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "broker/base/clock.h"
#include "broker/base/ids.h"

namespace warren::cluster {

using MissingByGroup = std::map<GroupId, std::uint64_t>;  // bytes

class TimeLeft {
 public:
  // A group that is no longer listed has caught up. One that is new is more work, not a setback.
  void add(MissingByGroup missing, BootTime now) {
    double gained = samples_.empty() ? 0 : samples_.back().gained;
    for (const auto& [group, before] : missing_) {
      const auto at = missing.find(group);
      gained +=
          static_cast<double>(before) - static_cast<double>(at == missing.end() ? 0 : at->second);
    }
    missing_ = std::move(missing);
    samples_.push_back({now, gained});
    while (now - samples_.front().at > window)
      samples_.pop_front();
  }

  std::uint64_t bytes() const {
    std::uint64_t sum = 0;
    for (const auto& [group, missing] : missing_)
      sum += missing;
    return sum;
  }

  // Returns nullopt before the second sample, and while the node does not gain on its leaders.
  std::optional<std::uint64_t> seconds() const {
    if (samples_.empty()) return std::nullopt;
    const double gained = samples_.back().gained - samples_.front().gained;
    if (gained < 1) return std::nullopt;
    const std::chrono::duration<double> span = samples_.back().at - samples_.front().at;
    return static_cast<std::uint64_t>(
        std::ceil(static_cast<double>(bytes()) * span.count() / gained));
  }

 private:
  static constexpr std::chrono::seconds window{60};
  struct Sample {
    BootTime at{};
    double gained = 0;  // bytes, since the first sample
  };

  MissingByGroup missing_;
  std::deque<Sample> samples_;
};

}  // namespace warren::cluster
