// LogScrub: reads all stored entries, a piece at a time, so that RocksDB verifies their checksums,
// and reports those that are damaged, or whose file was deleted (damage_reports.h). It may skip
// the entries behind a damaged table, which TableScrub finds. It holds no file between pieces.
// Owned by StoreScrub. One thread at a time, and never a reactor.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "raft/types.h"
#include "storage/database.h"
#include "storage/integrity/scrub_position.h"

namespace warren::storage {

class LogScrub {
 public:
  // Reads about `max_bytes`. Returns true if the pass is complete; the next call starts another.
  bool read_piece(Database& database, std::size_t max_bytes);
  // The bytes that the last call has read. They include the entry that follows its piece.
  std::size_t read_bytes() const { return read_bytes_; }
  ScrubPosition position() const;  // REQUIRES: a pass is under way
  void resume(const Database& database, const ScrubPosition& position);  // before a pass

 private:
  void begin_pass(const Database& database);
  bool read_group(const Database& database, std::size_t& budget);

  std::vector<raft::GroupId> groups_;  // left in this pass; the last one is being read
  raft::Index next_;
  // Where the group ended when its turn began. It may grow faster than the scrub reads.
  std::optional<raft::Index> end_;
  bool is_in_pass_ = false;
  std::size_t read_bytes_ = 0;
  std::set<std::string> deleted_files_;  // paths of blob files, when the pass began
};

}  // namespace warren::storage
