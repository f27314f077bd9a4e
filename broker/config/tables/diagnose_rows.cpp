// The thresholds of the diagnosis and of the metrics for alerts.
#include "broker/base/pattern.h"
#include "broker/config/tables/rows.h"

namespace warren::config::tables {

namespace {

std::string assign_ignored_queues(S& s, Text, Text value) {
  if (const Result<Pattern> pattern = Pattern::compile(value); !pattern)
    return "a regular expression is needed: " + pattern.error().text;
  s.diagnose_ignored_queues = value;
  return {};
}

}  // namespace

Rows diagnose_rows() {
  constexpr std::uint64_t year_ms = 8766 * hour_ms;
  return {
      {"warren.diagnose.stuck_consumer_ms", Unit::milliseconds, &S::stuck_consumer_after,
       "How long a consumer on this node may hold a message before it is reported as stuck. 0 "
       "disables the report",
       0, year_ms},
      {"warren.diagnose.old_backlog_ms", Unit::milliseconds, &S::old_backlog_after,
       "How long a ready message may wait in a queue that this node leads before the backlog is "
       "reported as old. 0 disables the report",
       0, year_ms},
      {"warren.diagnose.consumer_lag", Unit::none, &S::consumer_lag_records,
       "By how many records a consumer of a stream, or a federation link, must lag to be reported "
       "as behind. 0 disables the report"},
      {"warren.diagnose.ignored_queues", Unit::text, Assign(assign_ignored_queues),
       "A regular expression for the names of queues whose stuck consumers, old backlogs and "
       "consumer lag are not reported"},
  };
}

}  // namespace warren::config::tables
