// SnapshotPace: limits the rate at which a node receives snapshots. With no active clients it
// receives them as fast as it can. While clients are active the rate is limited, because both share
// the cores, the disks and the network. Pure: one per node, one thread at a time.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace warren::peers {

class SnapshotPace {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // Bytes per second until set_rate() is called. At this rate 5 GiB take three minutes.
  static constexpr std::uint64_t initial_rate = 30u << 20;

  // The rate while clients are active, from the next piece on.
  void set_rate(std::uint64_t bytes_per_second) {
    rate_ = std::max<std::uint64_t>(bytes_per_second, 1);
  }

  // Returns when the next piece may be sent, given that `bytes` were sent by `now`. `awaited`: a
  // client is waiting for an entry.
  Time next(std::size_t bytes, bool awaited, Time now) {
    if (awaited) awaited_ = now;
    const std::chrono::milliseconds sampling_time(sampled_bytes * 1000 / rate_);
    if (!awaited_ || now - *awaited_ > std::max(pause_of_clients, sampling_time)) return due_ = now;
    // Time spent reading and sending counts towards the interval, but older delays are not made up.
    due_ = std::max(due_, now - most_late) + std::chrono::microseconds(bytes * 1'000'000 / rate_);
    return due_;
  }

 private:
  static constexpr std::chrono::milliseconds most_late{100};
  // Clients count as active for this long after a wait. Those that send only occasionally are
  // rarely waiting, but a burst would still delay them.
  static constexpr std::chrono::milliseconds pause_of_clients{500};
  // Senders look for waiting clients once for each piece, so a low rate needs a longer pause.
  static constexpr std::uint64_t sampled_bytes = 15u << 20;
  std::uint64_t rate_ = initial_rate;
  Time due_{};
  std::optional<Time> awaited_;
};

}  // namespace warren::peers
