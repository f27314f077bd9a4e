// StoreScrub: passes over the whole store, each first over its tables and then over its entries.
// The first pass continues at the position that an earlier process has saved. Its owner sets the
// pace (broker/cluster/repair/scrubber.h). One thread at a time, and never a reactor.
#pragma once

#include <cstddef>
#include <cstdint>

#include "storage/database.h"
#include "storage/integrity/log_scrub.h"
#include "storage/integrity/table_scrub.h"

namespace warren::storage {

class StoreScrub {
 public:
  struct Piece {
    std::uint64_t bytes = 0;         // what it has cost
    std::uint64_t stored_bytes = 0;  // a recent estimate of the store's live data
    bool ends_pass = false;          // the next call starts another
    bool was_resumed = false;        // this pass has skipped what precedes a saved position
  };

  // Verifies one table, or about `max_bytes` of entries.
  Piece read_piece(Database& database, std::size_t max_bytes);
  // Saves the position. The end of the pass deletes it.
  void save(const Database& database) const;

 private:
  void resume(const Database& database);
  void measure(const Database& database);

  TableScrub tables_;
  LogScrub log_;
  bool has_begun_ = false;
  bool is_resumed_ = false;
  bool has_verified_tables_ = false;
  std::uint64_t stored_bytes_ = 0;
  std::uint64_t until_measured_bytes_ = 0;  // left to read before the next estimate
};

}  // namespace warren::storage
