#include "broker/queue_group/reads/entry_loader.h"

#include <utility>

namespace warren::queue_group {

EntryLoader::EntryLoader(GroupId group, const QueueReplica& replica, const LoadSetting& setting)
    : group_(group), replica_(replica), setting_(setting), cache_(setting.cache_room) {}

EntryLoader::~EntryLoader() {
  setting_.room->reading -= reading_.size();
}

std::shared_ptr<const EntryContents> EntryLoader::cached(EntryIndex entry) const {
  if (const QueueLeader* leader = replica_.leader())
    if (auto contents = leader->cache().find(entry)) return contents;
  return cache_.find(entry);
}

bool EntryLoader::is_recent(EntryIndex entry) const {
  const QueueLeader* leader = replica_.leader();
  return (leader != nullptr && leader->cache().is_recent(entry)) || cache_.is_recent(entry);
}

bool EntryLoader::needs_reading(EntryIndex entry) const {
  const auto used = in_use_.find(entry);
  return (used == in_use_.end() || used->second.expired()) && !cached(entry);
}

std::shared_ptr<const EntryLoad> EntryLoader::want(EntryIndex entry) {
  std::weak_ptr<EntryLoad>& used = in_use_[entry];
  if (auto load = used.lock()) return load;
  const auto load = std::make_shared<EntryLoad>();
  used = load;
  if (auto contents = cached(entry)) {
    complete(*load, std::move(contents));
  } else {
    reading_.emplace(entry, load);
    to_read_.emplace_back(entry.value);
    ++setting_.room->reading;
  }
  return load;
}

void EntryLoader::complete(EntryLoad& load, std::shared_ptr<const EntryContents> contents) const {
  load.has_arrived = true;
  if (!contents) return;
  load.room = setting_.room;
  load.room->bytes += contents->bytes;
  load.contents = std::move(contents);
}

void EntryLoader::flush() {
  if (to_read_.empty()) return;
  setting_.store.read_entries(raft::GroupId(group_.value), std::exchange(to_read_, {}), reader());
}

raft_group::EntryReader EntryLoader::reader() {
  struct Decoded {
    EntryIndex entry;
    std::shared_ptr<const EntryContents> contents;
    bool is_damaged = false;
    bool is_stored = false;
  };
  return [this, alive = std::weak_ptr(alive_)](
             const std::vector<storage::ReadEntry>& reads) -> std::function<void()> {
    std::vector<Decoded> decoded;
    decoded.reserve(reads.size());
    for (const storage::ReadEntry& read : reads)
      decoded.push_back({EntryIndex(read.index.value), contents_read(read), !read.error.empty(),
                         read.entry.has_value()});
    return [this, alive, decoded = std::move(decoded)] {
      if (alive.expired()) return;
      for (const Decoded& one : decoded) {
        const bool is_undecodable = one.is_stored && !one.contents && replica_.names(one.entry);
        on_read(one.entry, one.contents, one.is_damaged || is_undecodable);
        if (is_undecodable)
          setting_.store.repair_entry(raft::GroupId(group_.value), raft::Index(one.entry.value),
                                      reader());
      }
      setting_.wake();
    };
  };
}

void EntryLoader::on_read(EntryIndex entry, std::shared_ptr<const EntryContents> contents,
                          bool is_damaged) {
  const auto at = reading_.find(entry);
  if (at == reading_.end()) return;
  if (contents) {
    remember(entry, contents, CameFrom::disk);
    window_.on_read(contents->bytes);
  }
  complete(*at->second, std::move(contents));
  if (is_damaged) return;
  reading_.erase(at);
  --setting_.room->reading;
}

// The store runs a reader off the reactor even if it has no entries for it.
std::shared_ptr<const EntryLoad> EntryLoader::want_index_page(PartReader reader, std::string key) {
  const auto load = std::make_shared<EntryLoad>();
  const auto read = [this, alive = std::weak_ptr(alive_), wanted = std::weak_ptr(load),
                     reader = std::move(reader), key = std::move(key)](
                        const std::vector<storage::ReadEntry>&) -> std::function<void()> {
    return [this, alive, wanted, bytes = reader(key)]() mutable {
      const auto target = wanted.lock();
      if (!target || alive.expired()) return;
      target->has_arrived = true;
      target->index_page = std::move(bytes);
      setting_.wake();
    };
  };
  setting_.store.read_entries(raft::GroupId(group_.value), {}, read);
  return load;
}

void EntryLoader::remember(const QueueApplied& applied) {
  if (replica_.leads()) return;
  for (const auto& [entry, contents] : applied.contents)
    remember(entry, contents, CameFrom::log);
}

// The parts of large bodies would evict everything else.
void EntryLoader::remember(EntryIndex entry, const std::shared_ptr<const EntryContents>& contents,
                           CameFrom from) {
  if (!contents->only_parts || contents->bytes <= max_inline_part_bytes * contents->messages.size())
    cache_.put(entry, contents, from);
}

void EntryLoader::forget_unused() {
  std::erase_if(in_use_, [](const auto& used) { return used.second.expired(); });
}

}  // namespace warren::queue_group
