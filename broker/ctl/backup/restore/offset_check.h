// Checks that restored records have their saved offsets. A stream stores a record at its next free
// offset if the saved one is taken, and confirms it anyway. Blocking: any thread.
// docs/internals/decisions/0038-resuming-a-restore.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "broker/ctl/backup/restore/saved_records.h"

namespace warren::ctl::backup {

// The offsets of a stream's records in the backup.
struct SavedSpan {
  std::uint64_t first = 0, end = 0;
  bool has_gaps = false;
};
using SavedSpans = std::map<std::size_t, SavedSpan>;  // by Destination::target

Checked<SavedSpans> read_saved_spans(const RestorePlan& plan, const SavedRecords& records);

// True if `to` is a stream whose next offset is above its first saved one.
Checked<bool> has_used_offsets(const Options& options, const Destination& to,
                               const SavedSpans& spans);

// Returns a sentence for each stream that has another record than the backup at one of the saved
// offsets, or below them. REQUIRES: the streams' records are confirmed.
Checked<std::vector<std::string>> compare_offsets(const Options& options, const RestorePlan& plan,
                                                  const SavedRecords& records,
                                                  const SavedSpans& spans);

}  // namespace warren::ctl::backup
