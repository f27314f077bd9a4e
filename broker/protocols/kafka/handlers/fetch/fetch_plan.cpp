#include "broker/protocols/kafka/handlers/fetch/fetch_plan.h"

#include <algorithm>

#include "broker/records/kafka/batch_head.h"

namespace warren::kafka {

namespace {

using queue_group::Backlog;

// A backlog that was not measured may begin with a row of this size. Larger ones have parts.
constexpr std::size_t unmeasured_row_bytes = 1u << 20;
// Each share has a reader, which takes more memory than a tiny row.
constexpr std::size_t max_fetch_shares = 10'000;

bool is_deliverable(const PartitionState& state) {
  return !state.has_failed() && state.extent && !state.is_paused && !state.extent->is_paused;
}

}  // namespace

ErrorCode fetch_error(Ordinal offset, const queue_group::LogExtent& extent) {
  if (extent.is_deleted) return ErrorCode::unknown_topic_or_partition;
  if (offset > extent.end || (offset < extent.first && !extent.is_compacted))
    return ErrorCode::offset_out_of_range;
  return ErrorCode::none;
}

bool has_backlog(const PartitionState& state) {
  return is_deliverable(state) && state.extent->backlog != Backlog::none;
}

bool has_final_gap(const PartitionState& state, Ordinal offset) {
  return is_deliverable(state) && state.extent->backlog == Backlog::none &&
         offset < state.readable_end();
}

void FetchProgress::add(const PartitionState& state, Ordinal offset) {
  is_urgent |= state.has_failed();
  if (has_final_gap(state, offset)) bytes += records::kafka::head_bytes;
  if (!has_backlog(state)) return;
  bytes += std::max<std::uint32_t>(state.extent->backlog_bytes, 1);
  is_urgent |= state.extent->backlog != Backlog::whole;
}

void FetchProgress::add(const FetchProgress& other) {
  bytes += other.bytes;
  is_urgent |= other.is_urgent;
  awaits_group |= other.awaits_group;
}

Milliseconds FetchProgress::due_after(std::uint64_t min_bytes, Milliseconds max_wait) const {
  const Milliseconds wanted = is_enough(min_bytes) ? Milliseconds(0) : max_wait;
  if (!awaits_group) return wanted;
  return std::max(wanted, is_urgent || bytes > 0 ? busy_fetch_patience : idle_fetch_patience);
}

std::vector<FetchShare> plan_fetch(std::span<const PartitionState> states,
                                   std::span<const FetchPosition> positions, std::size_t start,
                                   std::size_t budget_bytes) {
  std::vector<FetchShare> shares;
  std::size_t left = budget_bytes;
  for (std::size_t step = 0; step < states.size() && shares.size() < max_fetch_shares; ++step) {
    const std::size_t index = wrap_around(start + step, states.size());
    if (!has_backlog(states[index])) continue;
    const queue_group::LogExtent& extent = *states[index].extent;
    const bool is_measured = extent.backlog != Backlog::unmeasured;
    const std::size_t room = std::min<std::size_t>(left, positions[index].max_bytes);
    const bool fits = is_measured ? extent.first_row_bytes <= room : unmeasured_row_bytes <= left;
    if (!fits && !shares.empty()) continue;
    const std::size_t bytes =
        is_measured ? std::max<std::size_t>(std::min<std::size_t>(extent.backlog_bytes, room),
                                            extent.first_row_bytes)
                    : unmeasured_row_bytes;
    shares.push_back({index, bytes, is_measured && bytes == extent.backlog_bytes});
    left -= std::min(left, bytes);
  }
  return shares;
}

}  // namespace warren::kafka
