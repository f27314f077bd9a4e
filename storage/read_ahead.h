// ReadAhead: pieces of one group's log that are read on other threads for followers that lag, so
// that the reactor does not wait for the disk. Owned by the group's GroupLog; pure.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "raft/types.h"
#include "storage/disk/log_growth.h"

namespace warren::storage {

class ReadAhead {
 public:
  struct Piece {
    raft::Index first, last;
    bool is_read = false;
    std::vector<raft::Entry> entries{};  // from `first` on; they end before one that is unreadable
  };

  // Returns the pieces that the caller must now read, for a follower that needs the entries from
  // `first` up to, not including, `end`. A piece expires when it is no longer wanted.
  std::vector<std::shared_ptr<Piece>> plan(raft::Index first, raft::Index end,
                                           const LogGrowth& sizes);
  bool is_read(raft::Index index) const;
  // Returns at least one entry from `first` on, or none if it was not read.
  std::vector<raft::Entry> take(raft::Index first, raft::Index last, std::uint64_t max_bytes);
  // Drops the pieces that are not wholly within this range.
  void keep_within(raft::Index first, raft::Index last);

 private:
  std::shared_ptr<Piece> find(raft::Index index) const;

  std::vector<std::shared_ptr<Piece>> pieces_;  // the oldest first
};

}  // namespace warren::storage
