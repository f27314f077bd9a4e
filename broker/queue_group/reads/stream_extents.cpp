#include "broker/queue_group/reads/stream_extents.h"

#include <algorithm>

#include "broker/queue/stream/stream_rows.h"
#include "broker/queue_group/reads/visible_rows.h"

namespace warren::queue_group {

namespace {

// These bound the time that a survey of tiny rows takes.
constexpr std::size_t max_measured_stream_rows = 4096, max_measured_survey_rows = 16384;

// Returns how many rows it has visited.
std::size_t measure_backlog(const queue::QueueRecord& record, const SurveyedStream& asked,
                            const VisibleRows& visible, LogExtent& extent) {
  std::size_t rows = 0, hidden = 0;
  std::uint64_t bytes = 0;
  Ordinal next = asked.from;
  bool is_cut = false;
  queue::for_each_row_in_memory(record, asked.from, [&](const stream_log::Row& row) {
    next = row.end();
    if (next > visible.end()) return false;
    is_cut = rows + hidden == max_measured_stream_rows;
    if (is_cut) return false;
    if (visible.hides(row)) {
      ++hidden;
      return true;
    }
    const std::uint32_t size = row.size + row.properties;
    is_cut = rows > 0 && bytes + size > asked.max_bytes;
    if (is_cut) return false;
    if (rows++ == 0) extent.first_row_bytes = size;
    bytes += size;
    return true;
  });
  extent.backlog_bytes = static_cast<std::uint32_t>(bytes);
  const stream_log::Index* index = record.messages.log();
  is_cut = is_cut || (index != nullptr && next < visible.end() && index->missing_page(next));
  if (rows > 0)
    extent.backlog = is_cut ? Backlog::cut : Backlog::whole;
  else if (is_cut)
    extent.backlog = Backlog::unmeasured;
  return rows + hidden;
}

// The times of the MessageList rise with its offsets.
std::optional<std::uint64_t> highest_timestamp(const queue::QueueRecord& record,
                                               const Standstills& standstills,
                                               std::size_t& visited_rows) {
  const stream_log::Index* index = record.messages.log();
  std::optional<std::uint64_t> highest;
  const auto note = [&](std::uint64_t time) { highest = std::max(highest.value_or(0), time); };
  if (!record.messages.top().messages.empty()) {
    const Ordinal end = index == nullptr ? record.messages.top().next : index->front().offset;
    note(standstills.to_wall(record.stream->time_of(end.previous())).value);
  }
  if (index == nullptr) return highest;
  for (const auto& page : index->pages())
    if (page->summary.totals.records > 0) note(page->summary.highest_timestamp_ms);
  index->for_each_unpaged([&](const stream_log::Row& row) {
    if (row.kind == stream_log::RowKind::records) note(row.timestamp_ms);
    ++visited_rows;
    return true;
  });
  return highest;
}

}  // namespace

SurveyResult survey_streams(const queue::Machine& machine, const LogSurvey& survey,
                            const Standstills& standstills) {
  SurveyResult result;
  result.extents.reserve(survey.streams.size());
  std::uint64_t measured_bytes = 0;
  std::size_t measured_rows = 0;
  for (const SurveyedStream& asked : survey.streams) {
    LogExtent& extent = result.extents.emplace_back();
    const queue::QueueRecord* record = machine.find(asked.stream);
    if (record == nullptr) {
      extent.is_deleted = machine.queues().was_removed(asked.stream);
    } else if (record->stream) {
      extent.first = queue::first_offset(*record);
      extent.end = record->messages.top().next;
      extent.unstable = extent.end.value - queue::stable_offset(*record).value;
      extent.stored_bytes = record->messages.octets() + record->messages.property_bytes();
      extent.is_paused = record->settings->is_paused();
      extent.is_compacted = record->keys != nullptr;
      if (survey.finds_times)
        extent.highest_timestamp_ms = highest_timestamp(*record, standstills, result.visited_rows);
    }
    result.has_news |= extent.is_deleted || extent.end > asked.seen_end ||
                       (extent.end == asked.seen_end && extent.unstable < asked.seen_unstable);
    result.is_behind |= !extent.is_deleted && extent.end < std::max(asked.from, asked.seen_end);
    if (asked.from >= extent.end) continue;
    const VisibleRows visible(*record, survey.isolation);
    if (asked.from >= visible.end()) continue;
    if (extent.is_paused || measured_bytes >= survey.max_bytes ||
        measured_rows >= max_measured_survey_rows) {
      extent.backlog = Backlog::unmeasured;
      continue;
    }
    measured_rows += measure_backlog(*record, asked, visible, extent);
    measured_bytes += extent.backlog_bytes;
  }
  result.visited_rows += measured_rows;
  return result;
}

Ordinal skip_earlier_rows(const queue::QueueRecord& record, Ordinal from,
                          std::uint64_t timestamp_ms) {
  const stream_log::Index* index = record.messages.log();
  const auto listed = record.messages.top().messages.empty()
                          ? std::nullopt
                          : record.stream->since(Stamp(timestamp_ms));
  if (listed)
    from = std::max(from, *listed);
  else if (index != nullptr)
    from = std::max({from, index->front().offset, index->search_start(timestamp_ms)});
  else
    return std::max(from, record.messages.top().next);
  queue::for_each_row_in_memory(record, from, [&](const stream_log::Row& row) {
    if (row.kind == stream_log::RowKind::records && row.timestamp_ms >= timestamp_ms) return false;
    from = row.end();
    return true;
  });
  return from;
}

}  // namespace warren::queue_group
