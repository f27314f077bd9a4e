#include "broker/cluster/catch_up/receive_rate.h"

#include <algorithm>

#include "broker/base/catch_up_rate.h"
#include "broker/peers/snapshot_pace.h"

namespace warren::cluster {

std::uint64_t receive_rate(const catalog::ParameterBook& parameters, const catalog::Roster& roster,
                           NodeId node) {
  // A node of 0.5.0 stores any value, so an invalid one is ignored.
  if (const auto* parameter = parameters.find({"", "", catch_up_rate_parameter}))
    if (const auto rate = parse_catch_up_rate(parameter->value)) return *rate;
  constexpr std::uint64_t copy_seconds = std::uint64_t{4} * 3600;
  std::uint64_t own_mib = 0, all_mib = 0;
  for (const catalog::GroupInfo& group : roster.groups) {
    if (group.desired_on(node) != nullptr) own_mib += group.size_mib;
    all_mib += group.size_mib * group.desired.size();
  }
  // An added node is assigned its share one group at a time.
  const std::uint64_t mib =
      std::max<std::uint64_t>(own_mib, roster.nodes.empty() ? 0 : all_mib / roster.nodes.size());
  return std::max(peers::SnapshotPace::initial_rate, (mib << 20) / copy_seconds);
}

}  // namespace warren::cluster
