// StateRebuild: removes a damaged table of the column family "state", which RocksDB can neither
// read nor compact. Everything in the family is written again from memory (state_copy.h), and then
// the tables that existed before are dropped unread. A crash at any point loses nothing. Its owner
// sets the pace (broker/cluster/repair/state_repair.h). One thread at a time, and never a reactor.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <optional>
#include <set>
#include <string>

#include "storage/database.h"

namespace warren::storage {

class StateRebuild {
 public:
  enum class Progress : std::uint8_t {
    not_needed,  // the file is not a table of that family, or not any more
    waiting,     // for the groups' snapshots: call again, with the same file
    done,
  };

  // `file` is a name such as "000012.sst". After an error the next call starts again.
  std::expected<Progress, std::string> step(Database& database, const std::string& file);

 private:
  void end(Database& database);

  std::optional<std::set<std::string>> old_tables_;  // nullopt if no rebuild is running
  std::chrono::steady_clock::time_point deadline_;
};

}  // namespace warren::storage
