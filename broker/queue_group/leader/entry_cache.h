// EntryCache: contents of entries of one group, by index: of recent ones, which a consumer that
// keeps up needs, and of what was read back from disk for those behind. Owned by a QueueLeader.
// CacheRoom: the bound of octets that the caches of one reactor share. What was read back has a
// quarter of it when it is full, so that whoever replays a stream drives nobody else to the disk;
// otherwise whatever came first goes first, whoever holds it. Both pure: one reactor. Design
// §2.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <utility>

#include "broker/base/ids.h"
#include "broker/queue_group/queue_state.h"

namespace warren::queue_group {

class EntryCache;

enum class CameFrom : std::uint8_t { log, disk };

class CacheRoom {
 public:
  explicit CacheRoom(std::size_t limit) : limit_(limit) {}
  std::size_t bytes() const { return recent_.bytes + read_back_.bytes; }
  void set_limit(std::size_t limit) {
    limit_ = limit;
    make_room(read_back_);
  }

 private:
  friend class EntryCache;
  struct Share {
    std::size_t bytes = 0;
    std::deque<std::pair<EntryCache*, EntryIndex>> order;  // as they came
  };
  Share& share(CameFrom from) { return from == CameFrom::log ? recent_ : read_back_; }
  inline void make_room(const Share& newest);
  inline void evict_from(Share& share);

  std::size_t limit_;
  Share recent_;
  Share read_back_;
};

class EntryCache {
 public:
  explicit EntryCache(std::shared_ptr<CacheRoom> room) : room_(std::move(room)) {}
  EntryCache(const EntryCache&) = delete;
  EntryCache& operator=(const EntryCache&) = delete;
  ~EntryCache() {
    if (entries_.empty()) return;
    for (const auto& [index, cached] : entries_)
      room_->share(cached.from).bytes -= cached.contents->bytes;
    for (CacheRoom::Share* share : {&room_->recent_, &room_->read_back_})
      std::erase_if(share->order, [this](const auto& held) { return held.first == this; });
  }

  void put(EntryIndex index, std::shared_ptr<const EntryContents> contents, CameFrom from) {
    auto [at, fresh] = entries_.try_emplace(index, Cached{std::move(contents), from});
    if (!fresh) return;
    CacheRoom::Share& share = room_->share(from);
    share.order.emplace_back(this, index);
    share.bytes += at->second.contents->bytes;
    room_->make_room(share);
  }
  // Null: not cached.
  std::shared_ptr<const EntryContents> find(EntryIndex index) const {
    auto at = entries_.find(index);
    return at == entries_.end() ? nullptr : at->second.contents;
  }
  bool is_recent(EntryIndex index) const {
    auto at = entries_.find(index);
    return at != entries_.end() && at->second.from == CameFrom::log;
  }

 private:
  friend class CacheRoom;
  struct Cached {
    std::shared_ptr<const EntryContents> contents;
    CameFrom from;
  };
  const std::shared_ptr<CacheRoom> room_;
  std::map<EntryIndex, Cached> entries_;
};

// Of a group's log: some tens of MiB, cached or not.
class RecentEntries {
 public:
  explicit RecentEntries(EntryIndex applied) : before_(applied), middle_(applied) {}
  void add(EntryIndex index, std::size_t bytes) {
    bytes_ += bytes;
    if (bytes_ < half) return;
    before_ = std::exchange(middle_, index);
    bytes_ = 0;
  }
  bool contains(EntryIndex index) const { return index > before_; }

 private:
  static constexpr std::size_t half = 32u << 20;
  EntryIndex before_, middle_;
  std::size_t bytes_ = 0;  // since the middle
};

// The newest entry stays, however large: whoever waits for it would ask for it again at once.
void CacheRoom::make_room(const Share& newest) {
  auto may_shrink = [&](const Share& share) {
    return share.order.size() > (&share == &newest ? 1u : 0u);
  };
  while (bytes() > limit_) {
    if (may_shrink(read_back_) && (read_back_.bytes > limit_ / 4 || !may_shrink(recent_)))
      evict_from(read_back_);
    else if (may_shrink(recent_))
      evict_from(recent_);
    else
      return;
  }
}

void CacheRoom::evict_from(Share& share) {
  const auto [cache, index] = share.order.front();
  share.order.pop_front();
  const auto at = cache->entries_.find(index);
  share.bytes -= at->second.contents->bytes;
  cache->entries_.erase(at);
}

}  // namespace warren::queue_group
