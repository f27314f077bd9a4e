#include "broker/queue_group/contents.h"

#include <utility>

namespace warren::queue_group {

Contents::Contents(const Led& group)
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
    remember(index, contents, CameFrom::log);
  }
}

bool Contents::on_read(EntryIndex entry, std::shared_ptr<const EntryContents> contents) {
  if (contents) remember(entry, contents, CameFrom::disk);
  const auto wanted = wanted_.extract(entry);
  if (wanted) *wanted.mapped() = {true, std::move(contents)};
  return !wanted.empty();
}

// Large parts would drive everything else out of the cache, and are asked for once as a rule. Small
// ones have neighbours, whose turn comes.
void Contents::remember(EntryIndex entry, const std::shared_ptr<const EntryContents>& contents,
                        CameFrom from) {
  if (!contents->only_parts || contents->bytes <= joined_octets * contents->messages.size())
    cache_.put(entry, contents, from);
}

}  // namespace warren::queue_group
