// ContentsCache: decodes a log entry once for the checkers of all replicas that apply it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "broker/queue_group/entry_contents.h"

namespace warren::simulation {

class ContentsCache {
 public:
  using Contents = std::shared_ptr<const queue_group::EntryContents>;

  Contents get(GroupId group, const raft::Entry& entry) {
    auto& [cached, contents] = recent_[{group, entry.index.value % entries_per_group}];
    if (!contents || cached.term != entry.term || cached.bytes() != entry.bytes()) {
      cached = entry;
      contents = queue_group::contents_of(entry);
    }
    return contents;
  }

 private:
  static constexpr std::uint64_t entries_per_group = 32;

  std::map<std::pair<GroupId, std::uint64_t>, std::pair<raft::Entry, Contents>> recent_;
};

}  // namespace warren::simulation
