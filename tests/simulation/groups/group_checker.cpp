#include "tests/simulation/groups/group_checker.h"

#include <fmt/format.h>

#include <algorithm>

namespace warren::simulation {

void GroupChecker::on_assigned(std::int32_t generation, std::int64_t number, std::size_t client,
                               const std::vector<std::size_t>& owned) {
  Generation& known = generations_.try_emplace(generation, Generation{number}).first->second;
  if (number == 0 || known.number != number)
    world_.violation(fmt::format("generation {} has two assignments", generation));
  for (const std::size_t topic : owned)
    if (known.owners.try_emplace(topic, client).first->second != client)
      world_.violation(fmt::format("a partition has two owners in generation {}", generation));
}

void GroupChecker::on_committed(const std::vector<std::size_t>& owned, std::int64_t offset) {
  for (const std::size_t topic : owned)
    confirmed_[topic] = std::max(confirmed_[topic], offset);
}

void GroupChecker::on_fetched(const Offsets& before,
                              const std::vector<kafka::CommittedOffset>& offsets) {
  for (std::size_t topic = 0; topic < topics; ++topic) {
    const auto found =
        std::ranges::find(offsets, topic_name(topic), &kafka::CommittedOffset::topic);
    const std::int64_t offset = found == offsets.end() ? 0 : found->offset;
    if (offset < before[topic])
      world_.violation(fmt::format("a committed offset went back from {} to {} in a fetch",
                                   before[topic], offset));
  }
}

void GroupChecker::on_replica(EntryIndex applied, const kafka::Group* group) {
  if (applied < stored_at_) return;
  stored_at_ = applied;
  for (std::size_t topic = 0; topic < topics; ++topic) {
    const kafka::StoredOffset* found =
        group == nullptr ? nullptr : group->offsets().find(topic_name(topic), 0);
    const std::int64_t offset = found == nullptr ? 0 : found->offset;
    if (offset < stored_[topic])
      world_.violation(fmt::format("a committed offset went back from {} to {} at entry {}",
                                   stored_[topic], offset, applied));
    stored_[topic] = offset;
  }
}

}  // namespace warren::simulation
