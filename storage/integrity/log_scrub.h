// LogScrub: reads all stored entries, a piece at a time, so that RocksDB verifies their checksums,
// and reports those that are damaged, or whose file was deleted (damage_reports.h). It may skip
// the entries behind a damaged table, which TableScrub finds. It holds no file between pieces. Its
// owner sets the pace (broker/cluster/repair/scrubber.h). One thread at a time, and never a
// reactor.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "raft/types.h"
#include "storage/database.h"

namespace warren::storage {

class LogScrub {
 public:
  // Reads about `max_bytes`. Returns true if the pass is complete; the next call starts another.
  bool read_piece(Database& database, std::size_t max_bytes);
  // The bytes that the last call has read. They include the entry that follows its piece.
  std::size_t read_bytes() const { return read_bytes_; }

 private:
  bool read_group(const Database& database, std::size_t& budget);

  std::vector<raft::GroupId> groups_;  // left in this pass; the last one is being read
  raft::Index next_;
  std::size_t read_bytes_ = 0;
  std::set<std::string> deleted_files_;  // paths of blob files, when the pass began
};

}  // namespace warren::storage
