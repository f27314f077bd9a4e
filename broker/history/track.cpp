#include "broker/history/track.h"

#include <algorithm>
#include <array>
#include <utility>

namespace warren::history {

namespace {

// The intervals between the points that are kept, in periods.
constexpr std::array<std::uint32_t, 5> grains{1, minute, 10 * minute, hour, 6 * hour};

// For each Resolution, the age up to which each grain but the last is kept.
constexpr std::array<std::array<std::uint32_t, grains.size() - 1>, 4> grain_ages{{
    {11 * minute, hour + 2 * minute, day + 20 * minute, 2 * week},
    {minute + 2, 12 * minute, hour + 20 * minute, 2 * week},
    {3, 2 * minute, 20 * minute, 2 * hour},
    {2, 2, 2, 2},
}};

std::uint32_t age_of(Period at, Period now) {
  return now > at ? now.value - at.value : 0;
}

// A point is redundant if the next one is no later than the end of its grain.
bool is_redundant(Period at, Period next, const Thinning& thinning) {
  if (age_of(next, thinning.now) > thinning.retention) return true;
  const auto& ages = grain_ages[std::to_underlying(thinning.resolution)];
  const auto tier = std::ranges::lower_bound(ages, age_of(at, thinning.now)) - ages.begin();
  const std::uint64_t grain = grains[static_cast<std::size_t>(tier)];
  return next.value <= (at.value + grain - 1) / grain * grain;
}

// Nothing says whether an exchange still exists, so its counts end with the retention.
KeyFilter without_exchanges(const KeyFilter& keeps) {
  return [&keeps](Key key) {
    return series_of(key) < Series::exchange_flow && (!keeps || keeps(key));
  };
}

}  // namespace

bool Track::has_point(Period at) const {
  return std::ranges::binary_search(points_, at, {}, &Point::at);
}

void Track::append(Point point) {
  if (is_dropped_) return;
  frame_bytes_ += point.frame.memory_bytes();
  if (points_.size() == points_.capacity()) points_.reserve(points_.size() * 9 / 8 + 4);
  points_.push_back(std::move(point));
}

void Track::append(Track later) {
  if (later.is_dropped_) drop();
  for (Point& point : later.points_)
    append(std::move(point));
}

void Track::thin(const Thinning& thinning) {
  std::vector<Frame> pending;
  std::size_t kept = 0;
  frame_bytes_ = 0;
  for (std::size_t i = 0; i < points_.size(); ++i) {
    Point point = std::move(points_[i]);
    if (i + 1 < points_.size() && is_redundant(point.at, points_[i + 1].at, thinning)) {
      pending.push_back(std::move(point.frame));
      continue;
    }
    if (!pending.empty()) {
      pending.push_back(std::move(point.frame));
      const bool is_expired = age_of(point.at, thinning.now) > thinning.retention;
      point.frame = Frame::sum(std::exchange(pending, {}),
                               is_expired ? without_exchanges(thinning.keeps) : thinning.keeps);
    }
    frame_bytes_ += point.frame.memory_bytes();
    points_[kept++] = std::move(point);
  }
  points_.resize(kept);
  if (kept + 4 < points_.capacity() * 3 / 4) points_.shrink_to_fit();
}

void Track::drop() {
  *this = Track();
  is_dropped_ = true;
}

}  // namespace warren::history
