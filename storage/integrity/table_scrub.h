// TableScrub: verifies the tables (.sst) of all column families, and reports those that are damaged
// or missing (damage_reports.h). It opens each by its name, so neither a cache nor an open
// descriptor hides what the next start would find. One thread at a time, and never a reactor.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "storage/database.h"
#include "storage/integrity/scrub_position.h"

namespace warren::storage {

class TableScrub {
 public:
  // Verifies one table and returns its size. Returns nullopt if the pass is complete; the next call
  // starts another.
  std::optional<std::uint64_t> verify_next(Database& database);
  ScrubPosition position() const { return {.table = verified_}; }
  void resume(const ScrubPosition& position) { verified_ = position.table; }  // before a pass

 private:
  std::optional<std::map<std::uint64_t, std::string>> paths_;  // of this pass, by table number
  std::uint64_t verified_ = 0;
};

}  // namespace warren::storage
