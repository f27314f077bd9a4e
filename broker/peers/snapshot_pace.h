// SnapshotPace: limits the rate at which a snapshot is sent to a follower. With no active clients
// it is sent as fast as the follower accepts it. While clients of this node's groups are active the
// rate is fixed, because both share the cores, the disks and the network. A stream may always
// send twice the log's growth, so that no publisher outruns the follower. Pure: one per stream, one
// thread at a time.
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

  // Bytes per second while clients are active. At this rate 5 GiB take three minutes.
  static constexpr std::size_t shared_rate = 30u << 20;

  // Call for every piece. Returns true if the stream has fallen behind the growth; the piece is
  // then sent immediately, without next(). `grown`: a counter of the bytes by which the log has
  // grown.
  bool covers_growth(std::size_t bytes, std::uint64_t grown) {
    if (!grown_before_) grown_before_ = grown;
    sent_ += bytes;
    return sent_ <= growth_factor * (grown - std::min(grown, *grown_before_));
  }

  // Returns when the next piece may be sent, given that `bytes` were sent by `now`. `awaited`: a
  // client is waiting for an entry.
  Time next(std::size_t bytes, bool awaited, Time now) {
    if (awaited) awaited_ = now;
    if (!awaited_ || now - *awaited_ > pause_of_clients) return due_ = now;
    // Time spent reading and sending counts towards the interval, but older delays are not made up.
    due_ = std::max(due_, now - most_late) +
           std::chrono::microseconds(bytes * 1'000'000 / shared_rate);
    return due_;
  }

 private:
  static constexpr std::chrono::milliseconds most_late{100};
  // Clients count as active for this long after a wait. Those that send only occasionally are
  // rarely waiting, but a burst would still delay them.
  static constexpr std::chrono::milliseconds pause_of_clients{500};
  // Each round of snapshots then has less than half as much to send as the previous one.
  static constexpr std::uint64_t growth_factor = 2;
  std::optional<std::uint64_t> grown_before_;
  std::uint64_t sent_ = 0;
  Time due_{};
  std::optional<Time> awaited_;
};

}  // namespace warren::peers
