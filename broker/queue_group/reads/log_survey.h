// A survey asks a group's leader about many of its streams at once. Plain values: any thread.
// docs/internals/decisions/0048-reading-from-any-replica.md.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/queue_group/reads/log_read.h"

namespace warren::queue_group {

struct SurveyedStream {
  QueueId stream;
  Ordinal from{};               // the backlog begins with the row that a read from here would get
  std::uint32_t max_bytes = 0;  // of the backlog that is measured, beyond its first row
  Ordinal seen_end{};           // from an earlier survey
  std::uint64_t seen_unstable = 0;  // likewise
};

struct LogSurvey {
  GroupId group;
  std::vector<SurveyedStream> streams{};
  // Backlogs are measured in the order of `streams`, until their sum reaches this.
  std::uint32_t max_bytes = 0;
  // The result includes every write that was confirmed before the call. This takes a round trip to
  // a quorum, which is also made before any end is reported below its `from` or `seen_end`.
  bool is_confirmed = false;
  // Sets LogExtent::highest_timestamp_ms. This visits up to 8,192 rows of each stream.
  bool finds_times = false;
  // If no stream's end or stable offset is beyond the one that was seen, the answer waits for about
  // this long, or until one of them grows, is configured or is deleted. It may also come earlier.
  Milliseconds wait{0};
  Isolation isolation = Isolation::committed;  // of the backlogs
};

// The numbers are sent between nodes.
enum class Backlog : std::uint8_t {
  none = 0,        // a read from `from` would get no row
  whole = 1,       // the measured rows are all that there are
  cut = 2,         // more rows may follow them
  unmeasured = 3,  // the survey's limit was reached, or the index would have to be read from disk
};

// Sizes are those that LogRead::max_bytes counts.
struct LogExtent {
  Ordinal first, end;  // as in LogBounds
  std::uint64_t stored_bytes = 0;
  std::optional<std::uint64_t> highest_timestamp_ms{};  // unset if the stream has no records
  std::uint32_t first_row_bytes = 0, backlog_bytes = 0;
  Backlog backlog = Backlog::none;
  bool is_paused = false, is_deleted = false;
  // Compaction by a header moves `first`, so a reader below it need not have missed anything.
  bool is_compacted = false;
  std::uint64_t unstable = 0;  // as in LogPage

  Ordinal stable() const { return Ordinal(end.value - unstable); }
  bool operator==(const LogExtent&) const = default;
};

// Has one extent for each stream of the survey, in their order.
using LogExtents = std::vector<LogExtent>;

}  // namespace warren::queue_group
