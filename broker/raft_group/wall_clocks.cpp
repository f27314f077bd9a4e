#include "broker/raft_group/wall_clocks.h"

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <cstdlib>

namespace warren::raft_group {

namespace {

// Ten heartbeats of an idle group. The clock of a member that is silent for longer may have been
// corrected since.
constexpr Milliseconds reading_lifetime{3000};
// The leader's own reading is preferred if it is this close to the median, because a follower's
// reading is late by its time in transit.
constexpr std::int64_t agreement_ms = 1000;
// Smaller offsets are noise from reading two clocks, and count as zero.
constexpr std::int64_t smallest_offset_ms = 50;

}  // namespace

void WallClocks::on_own(WallOffset offset, BootTime now) {
  own_ = {offset, now};
}

WallOffset WallClocks::offset() const {
  boost::container::small_vector<WallOffset, 8> all{own_.offset};
  for (const auto& [node, reading] : members_)
    if (own_.at - reading.at < reading_lifetime) all.push_back(reading.offset);
  if (all.size() % 2 == 0) all.emplace_back();  // the group's own time breaks the tie
  std::ranges::sort(all);
  WallOffset median = all[all.size() / 2];
  if (std::abs(median.ms - own_.offset.ms) < agreement_ms) median = own_.offset;
  return std::abs(median.ms) < smallest_offset_ms ? WallOffset() : median;
}

}  // namespace warren::raft_group
