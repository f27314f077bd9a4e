// The keys of a stream's rows, and the removal of records from a batch, for the cleaner of
// compacted topics. Both work on every format. A key is what a consumer of the topic would get.
// Compressed batches take milliseconds, so run these off the reactors. Pure: any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/result.h"
#include "broker/records/record_view.h"

namespace warren::records {

// The view is valid during the call.
struct KeyedRecord {
  std::uint32_t offset_delta = 0;  // from the row's offset
  std::optional<std::string_view> key;
  bool is_tombstone = false;  // its value is null, and not merely empty
};

// Visits the records in the order of their offsets. Of a single message, any part of the body will
// do, if it is empty only when the whole body is. Errors: 311 or 406, the batch is damaged. They
// may come after some visits.
Result<void> for_each_key(const RowView& row, const std::function<void(const KeyedRecord&)>& visit);

// True if every record deletes a key. It is false for a batch that unpacks to more than 1 MiB, so
// it may run on a reactor. The row's `records` is ignored.
bool has_only_tombstones(RowView row);

struct CleanedBatch {
  // Both are empty if no record was removed. The batch has the row's offsets, and so keeps its
  // `records`. It also keeps its highest timestamp in the native slice, its producer and its codec.
  std::string native, body;
  std::uint32_t kept = 0;  // may be 0: store the empty batch, or drop the row
  std::uint32_t removed = 0;
};

// Rewrites a batch with the records for which `keep` returns true. Stream entries become
// NativeFormat::cleaned_entries: a record batch whose values are their records and whose keys are
// their filter values. The body may be larger than before, because the compression may be worse.
// Errors: as for for_each_key(). REQUIRES: the row is a batch.
Result<CleanedBatch> clean_batch(const RowView& row,
                                 const std::function<bool(const KeyedRecord&)>& keep);

// Rewrites a batch in the same way without the row's first offsets, so that it is a row of its own
// behind them. It always has a body. REQUIRES: the row is a batch, and skipped < row.records.
Result<CleanedBatch> cut_batch(const RowView& row, std::uint32_t skipped);

}  // namespace warren::records
