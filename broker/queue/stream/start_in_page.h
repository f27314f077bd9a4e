// Applies a stream's start offset, which may lie within a batch, to the pages that operators read.
// Pure.
#pragma once

#include "broker/queue/delivery.h"
#include "broker/queue/stream/stream_rows.h"

namespace warren::queue {

// `row` is for a page of a Browse or a Scan. It then names only its batch's last offsets, as after
// duplicates. Returns false, without effect, if all its records are deleted.
inline bool omit_deleted_records(const QueueRecord& queue, Delivery& row) {
  if (!queue.uses_log()) return true;
  const Ordinal start = first_offset(queue);
  if (start <= *row.offset) return true;
  const std::uint64_t deleted = start.value - row.offset->value;
  if (deleted >= records_in_page(row)) return false;
  row.offset = start;
  row.number -= deleted;
  return true;
}

}  // namespace warren::queue
