// IndexRanges: a set of entry indexes as runs, for entries that may be deleted. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <vector>

#include "broker/raft_group/group_store.h"
#include "storage/index_runs.h"

namespace warren::raft_group {

class IndexRanges {
 public:
  void add(std::uint64_t index) { add(index, index); }
  // Overlaps and neighbours are joined. REQUIRES: first <= last.
  void add(std::uint64_t first, std::uint64_t last) {
    auto at = runs_.upper_bound(first);
    if (at != runs_.begin() && std::prev(at)->second + 1 >= first) --at;
    while (at != runs_.end() && at->first <= last + 1) {
      first = std::min(first, at->first);
      last = std::max(last, at->second);
      at = runs_.erase(at);
    }
    runs_.emplace(first, last);
  }
  void add(const IndexRanges& other) {
    for (const auto& [first, last] : other.runs_)
      add(first, last);
  }
  // Takes out what is below `end`, in at most `most` ranges.
  std::vector<EntryRange> take_below(std::uint64_t end, std::size_t most = SIZE_MAX) {
    std::vector<EntryRange> taken;
    while (taken.size() < most && !runs_.empty() && runs_.begin()->first < end) {
      auto [first, last] = *runs_.begin();
      runs_.erase(runs_.begin());
      taken.push_back({raft::Index(first), raft::Index(std::min(last, end - 1))});
      if (last >= end) runs_.emplace(end, last);
    }
    return taken;
  }
  // Returns the parts of the runs that lie in `window`.
  storage::IndexRuns within(storage::IndexRange window) const {
    storage::IndexRuns found;
    auto at = runs_.upper_bound(window.first.value);
    if (at != runs_.begin() && std::prev(at)->second >= window.first.value) --at;
    for (; at != runs_.end() && at->first <= window.last.value; ++at)
      found.push_back({std::max(raft::Index(at->first), window.first),
                       std::min(raft::Index(at->second), window.last)});
    return found;
  }
  std::size_t size() const { return runs_.size(); }  // of runs
  bool empty() const { return runs_.empty(); }
  void clear() { runs_.clear(); }

 private:
  std::map<std::uint64_t, std::uint64_t> runs_;  // first, last
};

}  // namespace warren::raft_group
