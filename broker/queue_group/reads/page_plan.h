// Chooses the rows of a page from a stream's index, without reading the disk. Pure functions.
#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "broker/queue/state/machine.h"
#include "broker/queue_group/reads/log_read.h"

namespace warren::queue_group {

// No page is larger, whatever the request says, unless its only row is.
inline constexpr std::size_t max_page_bytes = 1u << 20;
inline constexpr std::size_t max_page_rows = 1024;

// Returns the items without their contents. `admits` is asked once for each run of rows in one log
// entry, and ends the page by returning false. The page also ends before a page of the index that
// is not in memory, and after many hidden rows: see VisibleRows::skip_hidden(). REQUIRES:
// record.stream.
std::vector<LogItem> plan_page(const queue::Machine& machine, const queue::QueueRecord& record,
                               const LogRead& request,
                               const std::function<bool(EntryIndex)>& admits);

// `record` is null for a stream that has never been used. Unlike plan_page(), it may read the disk,
// as queue::last_committed_row() does.
LogBounds bounds_of(const queue::QueueRecord* record);

}  // namespace warren::queue_group
