// GrowthCredit: lets a transfer to a follower send twice the log's growth on top of the pace, so
// that no publisher outruns the follower. Pure: one per stream, one thread at a time.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace warren::peers {

class GrowthCredit {
 public:
  // Call for every piece. Returns true if the stream has fallen behind the growth; the piece is
  // then exempt from the SnapshotPace. `grown`: a counter of the bytes by which the log has grown.
  bool covers(std::size_t bytes, std::uint64_t grown) {
    if (!grown_before_) grown_before_ = grown;
    if (sent_ + bytes > growth_factor * (grown - std::min(grown, *grown_before_))) return false;
    sent_ += bytes;
    return true;
  }

 private:
  // A follower then makes up for an absence in less time than that has lasted.
  static constexpr std::uint64_t growth_factor = 2;
  std::optional<std::uint64_t> grown_before_;
  std::uint64_t sent_ = 0;  // of the pieces that were exempt
};

}  // namespace warren::peers
