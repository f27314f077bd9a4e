// The decisions of a Fetch: when it is answered, and which partitions get how many bytes. Pure.
// docs/internals/decisions/0048-reading-from-any-replica.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "broker/base/clock.h"
#include "broker/protocols/kafka/handlers/fetch/partition_state.h"

namespace warren::kafka {

// How long a Fetch waits for a group's first answer, if it has something to report and if not.
inline constexpr Milliseconds busy_fetch_patience{200}, idle_fetch_patience{2000};

// A request's position in one partition, and its limit there.
struct FetchPosition {
  Ordinal offset;
  std::uint32_t max_bytes = 0;
  std::int32_t client_epoch = -1;

  bool operator==(const FetchPosition&) const = default;
};

// `index % count` without a division. REQUIRES: `index` is below twice the count.
inline std::size_t wrap_around(std::size_t index, std::size_t count) {
  return index < count ? index : index - count;
}

// REQUIRES: `extent` is from a survey that began at `offset`.
ErrorCode fetch_error(Ordinal offset, const queue_group::LogExtent& extent);
// True if the partition has rows for that reader, and is neither paused nor failed.
bool has_backlog(const PartitionState& state);
// True if only a gap lies between the reader and its end, which gap_batch() must bridge.
bool has_final_gap(const PartitionState& state, Ordinal offset);

// The data that some partitions have available for a fetch.
struct FetchProgress {
  std::uint64_t bytes = 0;
  bool is_urgent = false;     // there is an error, or more than the limits allow
  bool awaits_group = false;  // one that is not known to be late has yet to answer

  void add(const PartitionState& state, Ordinal offset);
  void add(const FetchProgress& other);
  bool is_enough(std::uint64_t min_bytes) const { return is_urgent || bytes >= min_bytes; }
  // How long after its arrival the request is due, unless the progress changes.
  Milliseconds due_after(std::uint64_t min_bytes, Milliseconds max_wait) const;
};

// One partition's share of a response, in stored bytes.
struct FetchShare {
  std::size_t partition = 0;
  std::size_t bytes = 0;
  bool is_exact = false;  // `bytes` ends with a row

  bool operator==(const FetchShare&) const = default;
};

// Serves the partitions in their order, beginning at index `start` and wrapping around. The first
// share has at least one row, whatever the limits say. `positions` is parallel to `states`.
std::vector<FetchShare> plan_fetch(std::span<const PartitionState> states,
                                   std::span<const FetchPosition> positions, std::size_t start,
                                   std::size_t budget_bytes);

}  // namespace warren::kafka
