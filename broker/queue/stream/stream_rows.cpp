#include "broker/queue/stream/stream_rows.h"

#include <algorithm>

namespace warren::queue {

stream_log::Row row_of(const QueueRecord& record, const Message& message) {
  const Stamp arrived = record.stream->time_of(message.ordinal);
  return {message.ordinal, 1, message.id, message.size, message.properties, arrived.value, arrived};
}

std::optional<stream_log::Row> first_row(const QueueRecord& record) {
  if (const auto message = record.messages.top().messages.first()) return row_of(record, *message);
  const stream_log::Index* index = record.messages.log();
  return index == nullptr ? std::nullopt : std::optional(index->front());
}

// Compaction does not remove the newest message, and retention removes it last.
std::optional<stream_log::Row> last_row(const QueueRecord& record) {
  if (const stream_log::Index* index = record.messages.log()) return index->back();
  if (record.messages.empty()) return std::nullopt;
  const auto message = record.messages.find(record.messages.top().next.previous());
  return message ? std::optional(row_of(record, *message)) : std::nullopt;
}

Ordinal first_offset(const QueueRecord& record) {
  const Retention& retention = *record.settings->stream;
  const Ordinal start = record.stream->first();
  if (retention.may_become_empty || retention.cleans_keys || record.cleaning->changed_at)
    return start;
  const auto first = first_row(record);
  return first ? std::max(start, first->offset) : record.messages.top().next;
}

Ordinal stable_offset(const QueueRecord& record) {
  const std::optional<Ordinal> unstable = record.transactions->first_unstable();
  return unstable ? std::max(*unstable, first_offset(record)) : record.messages.top().next;
}

Ordinal offset_at_time(const QueueRecord& record, std::uint64_t timestamp_ms) {
  const Level& level = record.messages.top();
  if (!level.messages.empty())
    if (const auto listed = record.stream->since(Stamp(timestamp_ms))) return *listed;
  const stream_log::Index* index = record.messages.log();
  const auto row = index == nullptr ? std::nullopt : index->find_time(timestamp_ms);
  return row ? row->offset : level.next;
}

AgeLimit::AgeLimit(const QueueRecord& record, std::optional<std::uint64_t> max_age_ms, Stamp now,
                   bool has_timers) {
  if (!max_age_ms || now.value <= *max_age_ms) return;
  const Level& level = record.messages.top();
  const stream_log::Index* index = record.messages.log();
  oldest_kept_ = Stamp(now.value - *max_age_ms);
  log_begins_ = index == nullptr ? level.next : index->front().offset;
  if (level.messages.empty()) return;
  listed_below_ = has_timers && record.stream->last_run_end() <= oldest_kept_
                      ? log_begins_
                      : record.stream->before(oldest_kept_).value_or(Ordinal());
}

Ordinal AgeLimit::estimate_end(const QueueRecord& record) const {
  const stream_log::Index* index = record.messages.log();
  if (index == nullptr || !oldest_kept_) return listed_below_;
  return std::max(listed_below_, index->arrival_search_start(oldest_kept_));
}

}  // namespace warren::queue
