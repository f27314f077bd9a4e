// EntryLoader: gets the contents of one replica's log entries for readers of streams, from a cache
// or from the disk. An entry that several readers want is read once. Owned by a ReplicaReads; on
// the group's reactor.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/queue_group/queue_replica.h"
#include "broker/queue_group/read_window.h"

namespace warren::queue_group {

// The entries that the loaders of one lane have in use.
struct LoadRoom {
  std::size_t limit = 0;     // of `bytes`, for reading ahead
  std::size_t bytes = 0;     // of those that have arrived
  std::size_t reading = 0;   // those that have not
  std::size_t demanded = 0;  // reads of the disk that were started for pages not yet answered
};

// One read of the disk. Holding it keeps its result in memory.
struct EntryLoad {
  EntryLoad() = default;
  EntryLoad(const EntryLoad&) = delete;
  EntryLoad& operator=(const EntryLoad&) = delete;
  ~EntryLoad() {
    if (contents) room->bytes -= contents->bytes;
  }

  // Returns null if the entry is missing or damaged.
  const queue::Content* at(Slot slot) const {
    return contents && slot.value < contents->messages.size() ? &contents->messages[slot.value]
                                                              : nullptr;
  }

  bool has_arrived = false;
  std::shared_ptr<const EntryContents> contents;
  std::optional<std::string> index_page;  // instead of contents
  std::shared_ptr<LoadRoom> room;         // set with `contents`
};

// Shared by the replicas of one lane, and outlives them.
struct LoadSetting {
  raft_group::GroupStore& store;
  std::shared_ptr<CacheRoom> cache_room;
  std::function<void()> wake;  // schedules a turn of the lane
  std::shared_ptr<LoadRoom> room = std::make_shared<LoadRoom>();
};

class EntryLoader {
 public:
  EntryLoader(GroupId group, const QueueReplica& replica, const LoadSetting& setting);
  ~EntryLoader();

  // The result has arrived if the entry is in memory. Otherwise the next flush() requests it.
  std::shared_ptr<const EntryLoad> want(EntryIndex entry);
  void flush();
  // Reads a page of a stream's index.
  std::shared_ptr<const EntryLoad> want_index_page(PartReader reader, std::string key);

  const ReadWindow& window() const { return window_; }
  bool needs_reading(EntryIndex entry) const;
  // True if the entry has been in a cache since it was applied.
  bool is_recent(EntryIndex entry) const;
  // Caches the entries that a follower has applied. A leader has a cache of its own.
  void remember(const QueueApplied& applied);
  void forget_unused();

 private:
  raft_group::EntryReader reader();
  std::shared_ptr<const EntryContents> cached(EntryIndex entry) const;
  void remember(EntryIndex entry, const std::shared_ptr<const EntryContents>& contents,
                CameFrom from);
  void complete(EntryLoad& load, std::shared_ptr<const EntryContents> contents) const;
  void on_read(EntryIndex entry, std::shared_ptr<const EntryContents> contents, bool is_damaged);

  const GroupId group_;
  const QueueReplica& replica_;
  const LoadSetting& setting_;
  EntryCache cache_;
  ReadWindow window_;
  std::map<EntryIndex, std::weak_ptr<EntryLoad>> in_use_;
  // A damaged entry stays here, because the store answers again when it has been repaired.
  std::map<EntryIndex, std::shared_ptr<EntryLoad>> reading_;
  std::vector<raft::Index> to_read_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace warren::queue_group
