#include "broker/queue/stream/cleaning_schedule.h"

#include <algorithm>
#include <cstdint>

#include "broker/queue/stream/stream_rows.h"

namespace warren::queue {

namespace {

Stamp saturating_after(Stamp stamp, std::uint64_t duration_ms) {
  return stamp.next(std::min(duration_ms, UINT64_MAX - stamp.value));
}

void check_by(CleaningSchedule& schedule, Stamp time) {
  schedule.next_check = std::min(schedule.next_check.value_or(time), time);
}

std::uint64_t min_lag_of(const Retention& settings, const CleanerTimes& times) {
  const auto of_node = static_cast<std::uint64_t>(times.min_age.count());
  return std::max(settings.min_compaction_lag_ms,
                  std::min(of_node, settings.max_compaction_lag_ms.value_or(of_node)));
}

// The bytes that no pass has mapped. A page counts as young until its last row is old enough.
struct DirtyBytes {
  Stamp arrived_by;
  std::uint64_t ready = 0, young = 0;
  std::uint64_t unstable = 0;  // from the oldest open transaction on
  Stamp oldest_young{UINT64_MAX};

  void add(std::uint64_t bytes, Stamp arrived) {
    (arrived <= arrived_by ? ready : young) += bytes;
    if (arrived > arrived_by) oldest_young = std::min(oldest_young, arrived);
  }
};

Ordinal cleanable_end(const QueueRecord& record) {
  return record.transactions->first_unstable().value_or(Ordinal(UINT64_MAX));
}

DirtyBytes measure_dirty_bytes(const QueueRecord& record, Stamp arrived_by) {
  const Ordinal from = record.cleaning->cleaned_to, end = cleanable_end(record);
  DirtyBytes dirty{arrived_by};
  const auto add_row = [&](const log::Row& row) {
    const std::uint64_t bytes = std::uint64_t{row.size} + row.properties;
    if (row.offset >= end)
      dirty.unstable += bytes;
    else if (row.end() > from)
      dirty.add(bytes, row.arrived);
    return true;
  };
  if (const MessageList& listed = record.messages.top().messages; listed.first(from))
    dirty.add(listed.octets() + 1, record.stream->last_run_end());
  const log::Index* index = record.messages.log();
  if (index == nullptr) return dirty;
  index->for_each_unpaged(add_row);
  for (const auto& page : index->pages()) {
    const log::PageSummary& summary = page->summary;
    if (summary.end <= from) continue;
    const std::uint64_t bytes = summary.totals.body_bytes + summary.totals.property_bytes;
    const std::uint64_t offsets = summary.end.value - summary.first.value;
    const std::uint64_t clean_offsets = std::max(from, summary.first).value - summary.first.value;
    if (summary.first >= end)
      dirty.unstable += bytes;
    else
      dirty.add(bytes - (bytes / offsets * clean_offsets), summary.last_arrived);
  }
  return dirty;
}

// If its page is not in memory, the result may be too early.
Stamp first_dirty_arrival(const QueueRecord& record) {
  Stamp arrived = record.cleaning->dirty_since;
  for_each_row_in_memory(record, record.cleaning->cleaned_to, [&arrived](const log::Row& row) {
    arrived = row.arrived;
    return false;
  });
  return arrived;
}

// `room` is what the stream may still grow by. A pass begins when the dirty records have taken half
// of the room that the last one left, so that producers are seldom refused.
bool is_dirty_enough(const QueueRecord& record, const log::CleaningPlan& plan, std::uint64_t room,
                     CleaningSchedule& schedule) {
  const Retention& settings = *record.settings->stream;
  if (settings.max_compaction_lag_ms) {
    const Stamp due =
        saturating_after(first_dirty_arrival(record), *settings.max_compaction_lag_ms);
    if (due <= plan.now) return true;
    check_by(schedule, due);
  }
  const DirtyBytes dirty = measure_dirty_bytes(record, plan.arrived_by);
  if (dirty.young > 0)
    check_by(schedule,
             saturating_after(dirty.oldest_young, plan.now.value - plan.arrived_by.value));
  const std::uint64_t all = record.messages.octets() + record.messages.property_bytes();
  const std::uint64_t old_enough = all - std::min(all, dirty.young + dirty.unstable);
  return dirty.ready > 0 &&
         (dirty.ready >= room || dirty.ready * 1000 >= old_enough * settings.dirty_permille);
}

// The tombstones of the last row stay until another row follows, so that it keeps a record.
log::OffsetRange expired_tombstones(const QueueRecord& record, Ordinal last_row, Stamp now,
                                    CleaningSchedule& schedule) {
  const auto& ranges = record.cleaning->tombstones;
  log::OffsetRange expired;
  for (const auto& [offsets, cleaned] : ranges) {
    const Stamp due = saturating_after(cleaned, record.settings->stream->tombstone_age_ms);
    if (due > now) {
      check_by(schedule, due);
      break;
    }
    expired = {ranges.front().offsets.first, std::min(offsets.end, last_row)};
  }
  return expired.empty() ? log::OffsetRange() : expired;
}

}  // namespace

CleaningSchedule schedule_cleaning(const QueueRecord& record, const CleanerTimes& times, Stamp now,
                                   std::optional<std::uint64_t> max_bytes) {
  CleaningSchedule schedule;
  const auto last = last_row(record);
  if (!last) return schedule;
  const log::CleaningState& state = *record.cleaning;
  const Retention& settings = *record.settings->stream;
  const std::uint64_t limit = max_bytes.value_or(UINT64_MAX);
  const std::uint64_t room = limit - std::min(limit, record.messages.octets());
  const auto ago = [now](std::uint64_t ms) { return Stamp(now.value - std::min(now.value, ms)); };
  const bool needs_room =
      max_bytes && measure_dirty_bytes(record, ago(settings.min_compaction_lag_ms)).ready >= room;
  const std::uint64_t min_lag_ms =
      needs_room ? settings.min_compaction_lag_ms : min_lag_of(settings, times);
  log::CleaningPlan plan{.stream = record.id,
                         .now = now,
                         .stream_end = last->end(),
                         .dirty = {state.cleaned_to, state.cleaned_to},
                         .arrived_by = ago(min_lag_ms),
                         .expired = expired_tombstones(record, last->offset, now, schedule),
                         .drops_markers = max_bytes.has_value()};
  const Ordinal end = std::min(last->end(), cleanable_end(record));
  if (state.goal > state.cleaned_to)
    plan.dirty.end = state.goal;
  else if (end > state.cleaned_to && is_dirty_enough(record, plan, room, schedule))
    plan.dirty.end = end;
  if (!plan.dirty.empty() || !plan.expired.empty()) schedule.plan = plan;
  return schedule;
}

}  // namespace warren::queue
