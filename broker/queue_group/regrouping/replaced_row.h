// For readers on the leader, which list rows first and get their entries later. Pure.
#pragma once

#include "broker/queue/content.h"
#include "broker/queue/state/queue_record.h"

namespace warren::queue_group {

// True if `content`, which was read for `id`, may be gone only because the row at that offset has
// another id by now. The page must then end before that row. The pointers may be null.
inline bool is_replaced_row(const queue::QueueRecord* record, Ordinal offset, MessageId id,
                            const queue::Content* content) {
  if (record == nullptr || !record->uses_log() || (content != nullptr && !content->body.empty()))
    return false;
  const auto row = record->messages.find(offset);
  return row && row->id != id;
}

}  // namespace warren::queue_group
