// EntryContents: what a reader of an entry wants of it: its messages, nothing of what the entry
// did. Immutable once shared: any thread.
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/content.h"
#include "raft/types.h"

namespace warren::storage {
struct ReadEntry;
}

namespace warren::queue_group {

// The messages of one entry, and the parts of large ones, by slot.
struct EntryContents {
  Term term;
  std::vector<queue::Content> messages;
  std::size_t bytes = 0;    // what holding it costs
  bool only_parts = false;  // of interest to nobody but who asks for them
};

// Shares the entry's octets. Null: it is damaged.
std::shared_ptr<const EntryContents> contents_of(const raft::Entry& entry);
// The same, also for lent data. Null if there is no entry.
std::shared_ptr<const EntryContents> contents_read(const storage::ReadEntry& read);

}  // namespace warren::queue_group
