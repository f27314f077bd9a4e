// Standstills: the periods that the groups' time has not counted. Each restore from an archive adds
// one, from the restored moment to the end of the restore. Pure value.
// docs/internals/decisions/0010-replicated-time.md.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "broker/base/ids.h"

namespace warren {

// The groups' time stood still at `at` for `ms` of the wall clock.
struct Standstill {
  Stamp at;
  std::uint64_t ms = 0;
};

class Standstills {
 public:
  void add(Standstill newest);

  std::span<const Standstill> all() const { return all_; }
  bool empty() const { return all_.empty(); }
  // How far the wall clock is ahead of the groups' time since the last one.
  std::uint64_t total_ms() const { return total_ms_; }
  // The first time after the last one, or Stamp() if there is none.
  Stamp resumed_at() const { return empty() ? Stamp() : all_.back().at.next(); }

  // Both accept any value. A time within a standstill becomes the first one after it.
  Stamp to_wall(Stamp group) const;
  Stamp to_group(Stamp wall) const;
  // True if total_ms() has had that value, which 0 always has.
  bool was_total(std::uint64_t ms) const;

 private:
  std::vector<Standstill> all_;
  std::uint64_t total_ms_ = 0;
};

inline constinit const Standstills no_standstills;

}  // namespace warren
