// LogGrowth: counts the bytes that leave one group's contiguous log without being deleted. Only a
// snapshot can transfer these to a follower, so it must be sent faster than they accumulate.
// Entries that are deleted again during the same transfer are subtracted, because nobody has to
// send them. Owned by the group's GroupLog; pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <utility>

#include "raft/types.h"

namespace warren::storage {

class LogGrowth {
 public:
  // An entry replaces those at and above its index. After a gap the count restarts.
  void on_append(raft::Index index, std::size_t bytes) {
    if (index < first_ || index > first_.next(sizes_.size())) {
      first_ = index;
      sizes_.clear();
    }
    sizes_.resize(index.value - first_.value);
    sizes_.push_back(static_cast<std::uint32_t>(bytes));
  }
  // Returns 0 for an entry that has left the log.
  std::size_t size_of(raft::Index index) const {
    return index >= first_ && index < first_.next(sizes_.size())
               ? sizes_[index.value - first_.value]
               : 0;
  }
  // Identifies the latest snapshot transfer of the store, or is 0 while there is none.
  void set_transfer(std::uint64_t transfer) {
    if (std::exchange(transfer_, transfer) != transfer) counted_.clear();
  }
  // Returns the bytes of these entries that take_retained() has counted during this transfer.
  std::uint64_t on_deleted(raft::Index first, raft::Index last) {
    const raft::Index end = std::min(last.next(), first_.next(sizes_.size()));
    for (raft::Index index = std::max(first, first_); index < end; index = index.next())
      sizes_[index.value - first_.value] = 0;
    std::uint64_t bytes = 0;
    for (auto at = counted_.lower_bound(first); at != counted_.end() && at->first <= last;
         at = counted_.erase(at))
      bytes += at->second;
    return bytes;
  }
  // The bytes below `log_start` that no earlier call has counted. Call it after the deletions that
  // follow a compaction.
  std::uint64_t take_retained(raft::Index log_start) {
    std::uint64_t bytes = 0;
    for (; first_ < log_start && !sizes_.empty(); first_ = first_.next()) {
      bytes += sizes_.front();
      if (transfer_ != 0 && sizes_.front() != 0 && counted_.size() < max_counted)
        counted_.emplace(first_, sizes_.front());
      sizes_.pop_front();
    }
    return bytes;
  }

 private:
  // Further entries are never subtracted, which only makes the transfer faster.
  static constexpr std::size_t max_counted = 16384;

  std::uint64_t transfer_ = 0;
  std::map<raft::Index, std::uint32_t> counted_;
  raft::Index first_;
  std::deque<std::uint32_t> sizes_;  // from first_ on
};

}  // namespace warren::storage
