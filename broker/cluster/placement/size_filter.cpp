#include "broker/cluster/placement/size_filter.h"

#include <algorithm>
#include <utility>

#include "broker/cluster/placement/move_traffic.h"

namespace warren::cluster {

namespace {

// Smaller groups count as empty, and smaller changes are ignored.
constexpr std::uint64_t significant_mib = 256;

// Replicas may fill the disk until a fifth is left. Moving a replica does not change the result.
std::uint64_t measured_capacity(const SizeSample& sample) {
  if (sample.disk_mib == 0) return catalog::max_recorded_mib;
  std::uint64_t usable = sample.free_mib;
  for (const auto& [group, mib] : sample.replica_mib)
    usable += mib;
  return std::min(usable - std::min(usable, sample.disk_mib / 5), catalog::max_recorded_mib);
}

// Takes the largest replica, because the others may be catching up.
std::optional<std::uint64_t> measured_size(GroupId group, const std::vector<SizeSample>& samples) {
  std::optional<std::uint64_t> size;
  for (const SizeSample& sample : samples)
    if (const auto at = sample.replica_mib.find(group); at != sample.replica_mib.end())
      size = std::max(size.value_or(0), at->second < significant_mib ? 0 : at->second);
  return size;
}

// A node that has joined or restarted has no capacity, and no further move starts until it has one.
std::optional<catalog::RecordSizes> missing_capacities(const catalog::Roster& roster,
                                                       const std::vector<SizeSample>& samples) {
  const MoveTraffic traffic(roster);
  catalog::RecordSizes changes;
  for (const SizeSample& sample : samples) {
    const catalog::NodeInfo* node = roster.node(sample.node);
    if (node != nullptr && !node->capacity_mib && !traffic.receives(node->id))
      changes.nodes.push_back({node->id, measured_capacity(sample)});
  }
  if (changes.nodes.empty() || !roster.has_sizes()) return std::nullopt;
  return changes;
}

}  // namespace

SizeFilter::Deviation SizeFilter::Deviation::from(std::uint64_t value) const {
  return value == recorded ? *this : Deviation{value};
}

SizeFilter::Deviation SizeFilter::Deviation::with(std::uint64_t measured) const {
  const bool above = measured > recorded;
  const std::uint64_t distance = above ? measured - recorded : recorded - measured;
  if (distance < std::max(significant_mib, recorded / 10)) return {recorded};
  if (length == 0 || above != (nearest > recorded)) return {recorded, measured, 1};
  return {recorded, above ? std::min(nearest, measured) : std::max(nearest, measured), length + 1};
}

std::optional<catalog::RecordSizes> SizeFilter::add(const catalog::Roster& roster,
                                                    const std::vector<SizeSample>& samples) {
  // Whatever is not measured in this round starts again.
  auto sizes = std::exchange(sizes_, {});
  auto capacities = std::exchange(capacities_, {});
  // A replica that is being copied takes disk space before it has a size.
  if (!roster.settled()) return missing_capacities(roster, samples);

  catalog::RecordSizes changes;
  for (const catalog::GroupInfo& group : roster.groups) {
    const auto measured = measured_size(group.id, samples);
    if (!measured) continue;
    const Deviation now = sizes[group.id].from(group.size_mib).with(*measured);
    sizes_[group.id] = now;
    if (now.length >= rounds) changes.groups.push_back({group.id, now.nearest});
  }
  if (changes.groups.empty() && !roster.has_sizes()) return std::nullopt;

  for (const SizeSample& sample : samples) {
    const catalog::NodeInfo* node = roster.node(sample.node);
    if (node == nullptr) continue;
    const std::uint64_t measured = measured_capacity(sample);
    // Capacities are not kept up to date while all groups are empty.
    if (!node->capacity_mib || !roster.has_sizes()) {
      changes.nodes.push_back({node->id, measured});
      continue;
    }
    const Deviation now = capacities[node->id].from(*node->capacity_mib).with(measured);
    capacities_[node->id] = now;
    if (now.length >= rounds) changes.nodes.push_back({node->id, now.nearest});
  }
  if (changes.groups.empty() && changes.nodes.empty()) return std::nullopt;
  return changes;
}

}  // namespace warren::cluster
