// Answers surveys and searches by time from the streams' indexes, without reading the disk. Pure
// functions.
#pragma once

#include <cstddef>
#include <cstdint>

#include "broker/base/standstills.h"
#include "broker/queue/state/machine.h"
#include "broker/queue_group/reads/log_survey.h"

namespace warren::queue_group {

struct SurveyResult {
  LogExtents extents;
  bool has_news = false;   // a stream's end or stable offset has risen, or it is deleted
  bool is_behind = false;  // a stream ends below an offset that the asker has named
  std::size_t visited_rows = 0;
};

SurveyResult survey_streams(const queue::Machine& machine, const LogSurvey& survey,
                            const Standstills& standstills = no_standstills);

// Skips the rows from that offset on that have lower timestamps or no records, and returns the
// offset after them. It also stops before a page of the index that is not in memory. REQUIRES:
// record.stream.
Ordinal skip_earlier_rows(const queue::QueueRecord& record, Ordinal from,
                          std::uint64_t timestamp_ms);

}  // namespace warren::queue_group
