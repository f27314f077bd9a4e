#include "broker/base/standstills.h"

#include <algorithm>

namespace warren {

void Standstills::add(Standstill newest) {
  all_.push_back(newest);
  total_ms_ += newest.ms;
}

Stamp Standstills::to_wall(Stamp group) const {
  Stamp wall = group;
  for (const Standstill& one : all_)
    if (one.at < group) wall.value += std::min(UINT64_MAX - wall.value, one.ms);
  return wall;
}

Stamp Standstills::to_group(Stamp wall) const {
  Stamp time = wall;
  for (const Standstill& one : all_)
    if (one.at < time) time.value -= std::min(time.value - one.at.value - 1, one.ms);
  return time;
}

bool Standstills::was_total(std::uint64_t ms) const {
  std::uint64_t total = 0;
  for (auto one = all_.begin(); one != all_.end() && total < ms; ++one)
    total += one->ms;
  return total == ms;
}

}  // namespace warren
