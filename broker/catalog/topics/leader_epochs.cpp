#include "broker/catalog/topics/leader_epochs.h"

#include <algorithm>
#include <iterator>

namespace warren::catalog {

std::span<const EpochStart> LeaderEpochs::starts() const {
  static constexpr EpochStart original;
  return stored_ ? std::span(stored_->starts) : std::span(&original, 1);
}

std::int32_t LeaderEpochs::at(Ordinal offset) const {
  const auto next = std::ranges::upper_bound(starts(), offset, {}, &EpochStart::offset);
  return static_cast<std::int32_t>(std::prev(next)->epoch);
}

LeaderEpochs::End LeaderEpochs::end_of(std::int32_t epoch) const {
  const std::span<const EpochStart> all = starts();
  const auto next =
      std::ranges::upper_bound(all, static_cast<std::uint32_t>(epoch), {}, &EpochStart::epoch);
  if (next == all.end()) return {current(), std::nullopt};
  return {next == all.begin() ? epoch : static_cast<std::int32_t>(std::prev(next)->epoch),
          next->offset};
}

std::int32_t announced_epoch(const Snapshot& catalog, QueueId stream) {
  const EpochTable& table = catalog.topics().epochs;
  return table.truncations.find(stream) != nullptr ? static_cast<std::int32_t>(table.latest)
                                                   : LeaderEpochs(catalog, stream).current();
}

}  // namespace warren::catalog
