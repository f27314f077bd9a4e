#include "broker/protocols/kafka/groups/consumers/partition_owners.h"

#include <algorithm>

namespace warren::kafka {

namespace {

constexpr std::size_t bytes_per_owned_topic = 128, bytes_per_owned_partition = 24;

}  // namespace

void PartitionOwners::add(const std::vector<SubscribedTopic>& topics) {
  for (const SubscribedTopic& topic : topics) {
    std::vector<Partition>& partitions = topics_[{topic.name, topic.id}];
    if (partitions.size() < topic.partition_count) partitions.resize(topic.partition_count);
  }
}

void PartitionOwners::set_targets(const TargetAssignment& targets,
                                  const std::set<catalog::TopicId>& subscribed) {
  std::erase_if(topics_, [&](const auto& topic) {
    return !subscribed.contains(topic.first.id) &&
           std::ranges::all_of(topic.second, [](const Partition& one) { return one.owner == 0; });
  });
  for (auto& [topic, partitions] : topics_) {
    const auto found = targets.find(topic.id);
    const std::size_t count = found == targets.end() ? 0 : found->second.size();
    for (std::size_t i = 0; i < partitions.size(); ++i)
      partitions[i].target = i < count ? found->second[i] : 0;
  }
}

std::optional<std::int32_t> PartitionOwners::revoke(std::uint64_t member) {
  std::optional<std::int32_t> lowest;
  for (auto& [topic, partitions] : topics_)
    for (Partition& one : partitions)
      if (one.owner == member && one.target != member) {
        one.is_revoked = true;
        lowest = std::min(lowest.value_or(one.since_epoch), one.since_epoch);
      }
  return lowest;
}

void PartitionOwners::release_revoked(std::uint64_t member) {
  for (auto& [topic, partitions] : topics_)
    for (Partition& one : partitions)
      if (one.owner == member && one.is_revoked) one = {.target = one.target};
}

void PartitionOwners::release_all(const std::set<std::uint64_t>& members) {
  for (auto& [topic, partitions] : topics_)
    for (Partition& one : partitions)
      if (members.contains(one.owner)) one = {.target = one.target};
}

bool PartitionOwners::grant(std::uint64_t member, std::int32_t epoch) {
  bool has_all = true;
  for (auto& [topic, partitions] : topics_)
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      if (partitions[i].target != member || partitions[i].owner == member) continue;
      const bool is_free = find_owned(topic.name, i) == nullptr;
      if (is_free) partitions[i] = {member, member, epoch};
      has_all &= is_free;
    }
  return has_all;
}

bool PartitionOwners::must_wait(std::uint64_t member) const {
  bool lacks_any = false;
  for (const auto& [topic, partitions] : topics_)
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      if (partitions[i].target != member || partitions[i].owner == member) continue;
      if (partitions[i].owner == 0 && find_owned(topic.name, i) == nullptr) return false;
      lacks_any = true;
    }
  return lacks_any;
}

PartitionSet PartitionOwners::assignment(std::uint64_t member) const {
  PartitionSet assigned;
  for (const auto& [topic, partitions] : topics_)
    for (std::size_t i = 0; i < partitions.size(); ++i)
      if (partitions[i].owner == member && !partitions[i].is_revoked)
        assigned[topic.id].push_back(static_cast<std::int32_t>(i));
  return assigned;
}

PartitionOwners::Comparison PartitionOwners::compare(std::uint64_t member,
                                                     const PartitionSet& reported) const {
  Comparison result;
  std::size_t own = 0, all = 0;
  for (const auto& [topic, partitions] : topics_)
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      if (partitions[i].owner != member) continue;
      const auto found = reported.find(topic.id);
      const bool is_reported =
          found != reported.end() &&
          std::ranges::binary_search(found->second, static_cast<std::int32_t>(i));
      if (is_reported) ++own;
      result.has_revoked |= is_reported && partitions[i].is_revoked;
      result.lacks_own |= !is_reported;
    }
  for (const auto& [id, partitions] : reported)
    all += partitions.size();
  result.has_foreign = all > own;
  return result;
}

// Clients fetch and commit by name, so the owner of a deleted topic may be reading its successor.
const PartitionOwners::Partition* PartitionOwners::find_owned(const std::string& topic,
                                                              std::size_t partition) const {
  for (auto at = topics_.lower_bound({topic, {}}); at != topics_.end() && at->first.name == topic;
       ++at)
    if (partition < at->second.size() && at->second[partition].owner != 0)
      return &at->second[partition];
  return nullptr;
}

PartitionOwners::Size PartitionOwners::size() const {
  Size total;
  for (const auto& [topic, partitions] : topics_) {
    total.partitions += partitions.size();
    total.bytes += bytes_per_owned_topic + topic.name.size();
  }
  total.bytes += total.partitions * bytes_per_owned_partition;
  return total;
}

PartitionOwners::Size PartitionOwners::growth(const std::vector<SubscribedTopic>& topics) const {
  Size added;
  for (const SubscribedTopic& topic : topics) {
    const auto found = topics_.find({topic.name, topic.id});
    if (found == topics_.end()) added.bytes += bytes_per_owned_topic + topic.name.size();
    const std::size_t known = found == topics_.end() ? 0 : found->second.size();
    if (topic.partition_count > known) added.partitions += topic.partition_count - known;
  }
  added.bytes += added.partitions * bytes_per_owned_partition;
  return added;
}

}  // namespace warren::kafka
