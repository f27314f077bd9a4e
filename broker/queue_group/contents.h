// Contents: decides where a leader finds an entry's messages: in its cache, or on disk. Deliveries,
// filters, pages and dead letters all ask here. A part of QueueLeader; pure.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "broker/queue_group/entry_cache.h"
#include "broker/queue_group/leader_config.h"

namespace warren::queue_group {

// A body that went ahead in one part, and is no larger, comes with its message as if it had not.
inline constexpr std::uint32_t joined_octets = 64u << 10;

// The contents of one entry, on their way; shared by all that wait for them.
struct Wanted {
  bool arrived = false;
  std::shared_ptr<const EntryContents> contents;  // null though arrived: the entry is gone
  bool recent = false;                            // they never left the cache

  // Null: settled or purged while it was read.
  const queue::Content* at(Slot slot) const {
    return contents && slot.value < contents->messages.size() ? &contents->messages[slot.value]
                                                              : nullptr;
  }
};

class Contents {
 public:
  explicit Contents(const Led& group);

  // From the cache, or after the next read().
  std::shared_ptr<const Wanted> want(EntryIndex entry);
  void read();
  std::size_t reading() const { return wanted_.size(); }
  bool needs_reading(EntryIndex entry) const {
    return !wanted_.contains(entry) && !cache_.find(entry);
  }
  // Near the log's end, cached or not.
  bool is_recent(EntryIndex entry) const { return recent_.contains(entry); }

  void on_applied(const QueueApplied& applied);
  // False: nobody waited for it.
  bool on_read(EntryIndex entry, std::shared_ptr<const EntryContents> contents);

 private:
  void remember(EntryIndex entry, const std::shared_ptr<const EntryContents>& contents,
                CameFrom from);

  raft_group::Ports& ports_;
  EntryCache cache_;
  RecentEntries recent_;
  std::map<EntryIndex, std::shared_ptr<Wanted>> wanted_;
  std::vector<EntryIndex> to_read_;
  // Until the next read(): the messages of an entry are wanted one after the other.
  std::pair<EntryIndex, std::shared_ptr<const Wanted>> last_;
};

}  // namespace warren::queue_group
