// A stream as a sequence of stream_log::Row, wherever its offsets are kept: in the MessageList,
// whose times are known to a second, or from feature level 4 on in the stream_log::Index. Pure
// functions. REQUIRES, for all of them: record.stream.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/base/standstills.h"
#include "broker/queue/state/queue_record.h"
#include "broker/stream_log/row.h"

namespace warren::queue {

// REQUIRES: `message` is in the stream's MessageList or in its StreamTail.
stream_log::Row row_of(const QueueRecord& record, const Message& message);

// Calls visit(const stream_log::Row&) for the rows of the MessageList from that offset on, until it
// returns false. Returns false in that case.
template <typename Visit>
bool for_each_listed_row(const QueueRecord& record, Ordinal from, Visit& visit) {
  bool goes_on = true;
  record.messages.top().messages.for_each(
      from, [&](const Message& message) { return goes_on = visit(row_of(record, message)); });
  return goes_on;
}

// Calls visit(const stream_log::Row&) for the rows that end after `from`, until it returns false.
// This may read pages of the index from the disk.
template <typename Visit>
void for_each_row(const QueueRecord& record, Ordinal from, Visit&& visit) {
  if (!for_each_listed_row(record, from, visit)) return;
  if (const stream_log::Index* index = record.messages.log()) index->for_each(from, visit);
}

// The same, but it stops before a page that is not in memory: see
// stream_log::Index::missing_page().
template <typename Visit>
void for_each_row_in_memory(const QueueRecord& record, Ordinal from, Visit&& visit) {
  if (!for_each_listed_row(record, from, visit)) return;
  if (const stream_log::Index* index = record.messages.log())
    index->for_each_in_memory(from, visit);
}

// The oldest and the newest row. Neither reads from the disk.
std::optional<stream_log::Row> first_row(const QueueRecord& record);
std::optional<stream_log::Row> last_row(const QueueRecord& record);
// The lowest offset that the stream has, or its end if it is empty. After a StreamTrim it may lie
// within or after the oldest row. A topic's stays before any gap that the cleaner has left.
Ordinal first_offset(const QueueRecord& record);
// Every row that ends at or below this offset is committed, aborted or a marker, and keeps its
// kind. It never falls, and lies from first_offset() to the end. When that makes rows readable, the
// stream is in Effects::grown.
Ordinal stable_offset(const QueueRecord& record);
// The offset of the first row with that timestamp or a later one, or else the stream's end. In the
// MessageList it may be up to a second's messages lower.
Ordinal offset_at_time(const QueueRecord& record, std::uint64_t timestamp_ms);
// Returns those that convert the stream's timestamps to the wall clock. A MessageList has only the
// group's time, but the timestamps in the log include the standstills.
inline const Standstills& omitted_standstills(const QueueRecord& record, const Standstills& all) {
  return all.empty() || record.uses_log() ? no_standstills : all;
}

// Tells which rows of a stream are older than a limit.
class AgeLimit {
 public:
  AgeLimit() = default;
  // Without timers, as below feature level 3, the messages of the last second never count as old.
  AgeLimit(const QueueRecord& record, std::optional<std::uint64_t> max_age_ms, Stamp now,
           bool has_timers);

  bool excludes(const stream_log::Row& row) const {
    return row.offset >= log_begins_ ? row.arrived < oldest_kept_ : row.offset < listed_below_;
  }
  // About where the old rows end. It reads nothing from the disk.
  Ordinal estimate_end(const QueueRecord& record) const;

 private:
  Stamp oldest_kept_;
  Ordinal listed_below_;
  Ordinal log_begins_;
};

}  // namespace warren::queue
