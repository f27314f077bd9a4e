// SizeFilter: decides when measured sizes replace those in the catalog, by which the planner moves
// replicas. Only a large change that lasts is recorded, so a short backlog moves nothing. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "broker/catalog/roster.h"

namespace warren::cluster {

// One node's measurements.
struct SizeSample {
  NodeId node;
  std::uint64_t disk_mib = 0, free_mib = 0;  // both 0 if unknown
  std::map<GroupId, std::uint64_t> replica_mib;
};

class SizeFilter {
 public:
  // The number of consecutive rounds in which a change must be seen.
  static constexpr int rounds = 30;

  // Takes one round of samples. Returns nullopt if the catalog needs no change.
  std::optional<catalog::RecordSizes> add(const catalog::Roster& roster,
                                          const std::vector<SizeSample>& samples);

 private:
  // Consecutive measurements that are all far above, or all far below, the recorded value.
  struct Deviation {
    std::uint64_t recorded = 0;
    std::uint64_t nearest = 0;  // the measurement that is closest to `recorded`
    int length = 0;

    Deviation from(std::uint64_t value) const;  // starts again if the recorded value has changed
    Deviation with(std::uint64_t measured) const;
  };

  std::map<GroupId, Deviation> sizes_;
  std::map<NodeId, Deviation> capacities_;
};

}  // namespace warren::cluster
