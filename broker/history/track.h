// Track: a sequence of frames. The value of a series at the time of a point is the sum of its
// changes up to that point. Thinning adds a frame to its successor, which leaves the values at the
// remaining points exact. A pure value with one owner.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "broker/history/frame.h"

namespace warren::history {

// Each level keeps fewer points than the one before.
enum class Resolution : std::uint8_t { full, reduced, low, lowest };

struct Thinning {
  Period now;
  std::uint32_t retention = 0;  // in periods; of older points only the newest remains
  Resolution resolution = Resolution::full;
  KeyFilter keeps = nullptr;
};

class Track {
 public:
  struct Point {
    Period at;
    Frame frame;  // the changes since the previous point
  };

  std::span<const Point> points() const { return points_; }
  bool has_point(Period at) const;
  bool is_dropped() const { return is_dropped_; }
  std::size_t memory_bytes() const { return points_.capacity() * sizeof(Point) + frame_bytes_; }

  // REQUIRES: it is later than the last point.
  void append(Point point);
  void append(Track later);  // if that was dropped, so is this
  void thin(const Thinning& thinning);
  // Deletes all points. Later ones are ignored, because their sums would be wrong.
  void drop();

 private:
  std::vector<Point> points_;
  std::size_t frame_bytes_ = 0;
  bool is_dropped_ = false;
};

}  // namespace warren::history
