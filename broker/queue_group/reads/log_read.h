// The request and the results of reading a stream. Plain values: any thread.
// docs/internals/decisions/0048-reading-from-any-replica.md.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/content.h"
#include "broker/stream_log/row.h"

namespace warren::queue_group {

// What a reader sees of transactions. The stable offset is where the oldest open one
// begins, or else the stream's end. The numbers are sent between nodes.
enum class Isolation : std::uint8_t {
  committed = 0,  // it stops at the stable offset, and aborted rows and markers are gaps
  committed_with_markers = 1,  // the same, but markers are omitted only within very long gaps
  uncommitted = 2,             // every row
};

struct LogRead {
  QueueId stream;
  // The page begins with the row that contains this offset, or else with the next row.
  Ordinal from;
  // Limits for the sum of the rows. The first row is returned whole even if it exceeds them.
  std::uint32_t max_bytes = 256u << 10;
  std::uint32_t max_records = UINT32_MAX;
  // The read completes only when it has a row. `from` may lie beyond the end. A read that does not
  // wait returns no rows only if its isolation admitted none at or after `from` when it began.
  bool waits = true;
  // An operator's pause holds the read back. One that does not wait gets no rows.
  bool obeys_pause = true;
  // For a compacted stream: from this offset on, recent messages are returned even if a newer one
  // has replaced them. See queue::StreamTail.
  std::optional<Ordinal> follows_from{};
  // The page begins at the first row from `from` on whose timestamp is not below this.
  // Markers and aborted rows never match. REQUIRES: the read does not wait.
  std::optional<std::uint64_t> from_time_ms{};
  Isolation isolation = Isolation::committed;
  // For a read that does not wait: the leader has reported this end for its isolation. If the
  // replica on the reader's node is current, but has no row yet, it gets a moment to reach that end
  // before another node is asked. It is not sent between nodes.
  Ordinal known_end{};
};

// Counts the rows of a page against the limits of its request.
class PageLimit {
 public:
  explicit PageLimit(const LogRead& request)
      : max_bytes_(request.max_bytes), max_records_(request.max_records) {}

  // Returns false if the page ends before this row.
  bool take(const stream_log::Row& row) {
    const bool is_first = records_ == 0;
    bytes_ += std::uint64_t{row.size} + row.properties;
    records_ += row.records;
    return is_first || (bytes_ <= max_bytes_ && records_ <= max_records_);
  }

 private:
  std::uint32_t max_bytes_, max_records_;
  std::uint64_t bytes_ = 0, records_ = 0;
};

// One batch, or one message that was published alone.
struct LogItem {
  stream_log::Row row;
  queue::Content content;                // shares the buffer of its log entry
  std::vector<queue::BodyPart> parts{};  // of a large body, which they precede; usually none
};

struct LogPage {
  std::vector<LogItem> items;  // in the order of their offsets, which may have gaps
  Ordinal next;                // where the following read begins; never below LogRead::from
  Ordinal first;               // records below it are deleted, even if an item still has them
  Ordinal end;                 // the next offset, as far as the replica that was read knows
  GroupId group{};             // has the entries that the rows and parts name
  std::uint64_t unstable = 0;  // the number of offsets from the stable one to `end`

  Ordinal stable() const { return Ordinal(end.value - unstable); }
};

struct LogBounds {
  Ordinal first;     // see queue::first_offset()
  Ordinal last_row;  // where the last row of a committed read begins; stable() if there is none
  Ordinal end;       // the next offset
  std::uint64_t unstable = 0;  // as in LogPage

  Ordinal stable() const { return Ordinal(end.value - unstable); }
  bool empty() const { return first == end; }
  bool operator==(const LogBounds&) const = default;
};

struct LogReplicas {
  NodeId leader;
  Term term;
  std::vector<NodeId> members;  // sorted, and including the leader
};

}  // namespace warren::queue_group
