// SnapshotPace: how fast a snapshot goes to a follower. With nobody else about, as fast as it is
// taken; while clients of this node's groups are at work, at a steady rate: both share the cores,
// the disks and the network. Pure: one stream's, one thread at a time.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>

namespace warren::peers {

class SnapshotPace {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // A second, beside clients. 5 GiB then take three minutes.
  static constexpr std::size_t shared_rate = 30u << 20;

  // When the next piece may go, after `octets` went by `now`. `awaited`: somebody waits for an
  // entry.
  Time next(std::size_t octets, bool awaited, Time now) {
    if (awaited) awaited_ = now;
    if (!awaited_ || now - *awaited_ > pause_of_clients) return due_ = now;
    // What reading and sending took is within the rate; what was missed long ago is not made up
    // for.
    due_ = std::max(due_, now - most_late) +
           std::chrono::microseconds(octets * 1'000'000 / shared_rate);
    return due_;
  }

 private:
  static constexpr std::chrono::milliseconds most_late{100};
  // Clients that send now and then wait for a small part of the time only, and feel a burst all the
  // same.
  static constexpr std::chrono::milliseconds pause_of_clients{500};
  Time due_{};
  std::optional<Time> awaited_;
};

}  // namespace warren::peers
