// Contents: fetches the messages of a log entry for the leader, from the cache or from disk.
// Deliveries, filters, browsing and dead-lettering all use it. A part of QueueLeader; pure.
#pragma once

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "broker/queue_group/leader/entry_cache.h"
#include "broker/queue_group/leader/leader_config.h"
#include "broker/queue_group/read_window.h"

namespace warren::queue_group {

// A body that was uploaded as a single part of at most this size is delivered inline with its
// message.
inline constexpr std::uint32_t max_inline_part_bytes = 64u << 10;

// The contents of a requested entry, shared by everything that waits for them.
struct Wanted {
  bool arrived = false;
  std::shared_ptr<const EntryContents> contents;  // null after arrival: the entry was deleted
  bool recent = false;                            // the contents never left the cache
  bool is_unreadable = false;  // it is damaged, and arrives only if a repair succeeds

  // Returns null if the message was settled or purged during the read.
  const queue::Content* at(Slot slot) const {
    return contents && slot.value < contents->messages.size() ? &contents->messages[slot.value]
                                                              : nullptr;
  }
};

class Contents {
 public:
  explicit Contents(const LedGroup& group);

  // The result is complete at once if the entry is cached. Otherwise the next read() requests it.
  std::shared_ptr<const Wanted> want(EntryIndex entry);
  void read();
  // Unreadable entries do not count, or a backup that met enough of them would stop deliveries.
  std::size_t reading() const { return wanted_.size() - unreadable_; }
  const ReadWindow& window() const { return window_; }
  bool needs_reading(EntryIndex entry) const {
    return !wanted_.contains(entry) && !cache_.find(entry);
  }
  // True if the entry is near the end of the log, whether or not it is cached.
  bool is_recent(EntryIndex entry) const { return recent_.contains(entry); }
  const EntryCache& cache() const { return cache_; }

  // The size of the entries that were applied since the last call.
  std::size_t take_applied_bytes() { return std::exchange(applied_bytes_, 0); }

  void on_applied(const QueueApplied& applied);
  // Returns false if nothing was waiting for the entry.
  bool on_read(EntryIndex entry, std::shared_ptr<const EntryContents> contents);
  void on_unreadable(EntryIndex entry);

 private:
  void remember(EntryIndex entry, const std::shared_ptr<const EntryContents>& contents,
                CameFrom from);

  raft_group::Ports& ports_;
  EntryCache cache_;
  RecentEntries recent_;
  ReadWindow window_;
  std::size_t applied_bytes_ = 0;
  std::map<EntryIndex, std::shared_ptr<Wanted>> wanted_;
  std::size_t unreadable_ = 0;  // of wanted_
  std::vector<EntryIndex> to_read_;
  // The last cache hit, kept until the next read(), because the messages of an entry are usually
  // requested consecutively.
  std::pair<EntryIndex, std::shared_ptr<const Wanted>> last_;
};

}  // namespace warren::queue_group
