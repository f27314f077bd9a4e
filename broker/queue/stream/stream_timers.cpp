#include "broker/queue/stream/stream_timers.h"

#include <algorithm>
#include <cstdint>

#include "broker/queue/stream/size_limit.h"
#include "broker/queue/stream/stream_rows.h"

namespace warren::queue {

namespace {

constexpr std::uint64_t step_ms = 1000;
// Millions of years. A longer x-max-age never passes, and would overflow.
constexpr std::uint64_t longest_age_ms = std::uint64_t{1} << 56;

// When the oldest row is to be dropped. Except in a topic, the newest stays however old it is.
std::optional<Stamp> ages_at(const QueueRecord& record) {
  if (record.uses_log())
    if (const auto first = first_row(record); first && first->end() <= record.stream->first())
      return Stamp(1);
  const auto& max_age_ms = record.settings->stream->max_age_ms;
  const std::uint64_t kept_rows = record.settings->stream->may_become_empty ? 0 : 1;
  if (!max_age_ms || *max_age_ms > longest_age_ms || record.messages.rows() <= kept_rows)
    return std::nullopt;
  if (record.messages.top().messages.empty())
    return record.messages.log()->front().arrived.next(*max_age_ms + 1);
  return record.stream->first_run_end().next(*max_age_ms);
}

// A limit was lowered, or one step could not drop enough.
bool has_excess_bytes(const QueueRecord& record) {
  if (record.messages.octets() <= record.settings->stream->max_octets.value_or(UINT64_MAX) ||
      !has_size_timer(record))
    return false;
  const auto first = first_row(record);
  return first && must_drop_for_size(record, *first);
}

}  // namespace

std::optional<Stamp> StreamTimers::due_of(const QueueRecord& record) {
  if (!record.stream) return std::nullopt;
  std::optional<Stamp> due = has_excess_bytes(record) ? Stamp(1) : ages_at(record);
  if (const auto of_tail = record.tail ? record.tail->next_due() : std::nullopt)
    due = std::min(due.value_or(*of_tail), *of_tail);
  if (const auto of_index = record.index ? record.index->next_deadline() : std::nullopt)
    due = of_index;
  if (!due) return std::nullopt;
  return Stamp((due->value + step_ms - 1) / step_ms * step_ms);
}

void StreamTimers::update(const QueueRecord& record) {
  if (enabled_ && record.stream) set(record.id, due_of(record));
}

void StreamTimers::set(QueueId stream, std::optional<Stamp> due) {
  const auto known = scheduled_.find(stream);
  const auto before = known == scheduled_.end() ? std::nullopt : std::optional(known->second);
  if (before == due) return;
  due_.move(stream, before, due);
  if (due)
    scheduled_[stream] = *due;
  else
    scheduled_.erase(known);
}

}  // namespace warren::queue
