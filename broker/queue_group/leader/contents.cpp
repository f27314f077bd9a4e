#include "broker/queue_group/leader/contents.h"

#include <utility>

namespace warren::queue_group {

Contents::Contents(const LedGroup& group)
    : ports_(group.ports),
      cache_(group.config.cache_room ? group.config.cache_room
                                     : std::make_shared<CacheRoom>(group.config.cache_bytes)),
      recent_(group.state.applied()) {}

std::shared_ptr<const Wanted> Contents::want(EntryIndex entry) {
  if (last_.second && last_.first == entry) return last_.second;
  if (auto cached = cache_.find(entry)) {
    last_ = {entry, std::make_shared<Wanted>(true, std::move(cached), cache_.is_recent(entry))};
    return last_.second;
  }
  auto& wanted = wanted_[entry];
  if (!wanted) {
    wanted = std::make_shared<Wanted>();
    to_read_.push_back(entry);
  }
  return wanted;
}

void Contents::read() {
  last_.second.reset();
  if (!to_read_.empty()) ports_.read_entries(std::exchange(to_read_, {}));
}

void Contents::on_applied(const QueueApplied& applied) {
  for (const auto& [index, contents] : applied.contents) {
    recent_.add(index, contents->bytes);
    applied_bytes_ += contents->bytes;
    remember(index, contents, CameFrom::log);
  }
}

bool Contents::on_read(EntryIndex entry, std::shared_ptr<const EntryContents> contents) {
  if (contents) {
    remember(entry, contents, CameFrom::disk);
    window_.on_read(contents->bytes);
  }
  const auto wanted = wanted_.extract(entry);
  if (!wanted) return false;
  if (wanted.mapped()->is_unreadable) --unreadable_;
  *wanted.mapped() = {true, std::move(contents)};
  return true;
}

void Contents::on_unreadable(EntryIndex entry) {
  const auto wanted = wanted_.find(entry);
  if (wanted != wanted_.end() && !std::exchange(wanted->second->is_unreadable, true)) ++unreadable_;
}

// Large parts are not cached: they would evict everything else and are usually requested only once.
// Small parts are cached, because the other parts in their entry will be requested soon.
void Contents::remember(EntryIndex entry, const std::shared_ptr<const EntryContents>& contents,
                        CameFrom from) {
  if (!contents->only_parts || contents->bytes <= max_inline_part_bytes * contents->messages.size())
    cache_.put(entry, contents, from);
}

}  // namespace warren::queue_group
