#include "storage/integrity/state_rebuild.h"

#include <rocksdb/db.h>

#include <algorithm>
#include <vector>

#include "storage/integrity/state_copy.h"

namespace warren::storage {

namespace {

// From the oldest data to the newest. RocksDB's names start with a slash.
std::vector<std::string> state_tables(const Database& database) {
  rocksdb::ColumnFamilyMetaData family;
  database.db().GetColumnFamilyMetaData(database.state(), &family);
  std::vector<std::string> names;
  for (const rocksdb::LevelMetaData& level : family.levels)
    for (const rocksdb::SstFileMetaData& table : level.files)
      names.push_back(table.name);
  std::ranges::reverse(names);
  return names;
}

bool is_state_table(const Database& database, const std::string& file) {
  return std::ranges::count(state_tables(database), "/" + file) > 0;
}

// A compaction would merge old and new data into a table that cannot be dropped, which would also
// prevent dropping the tables above it. If this call fails, at worst the rebuild has to start
// again.
void pause_state_compactions(Database& database, bool paused) {
  database.db()
      .SetOptions(database.state(), {{"disable_auto_compactions", paused ? "true" : "false"}})
      .PermitUncheckedError();
}

// RocksDB refuses while older data lies below the table, so no deleted record can come back.
template <typename Db>
rocksdb::Status drop_table(Db& db, const std::string& name) {
  if constexpr (requires { db.DeleteFile(name); })
    return db.DeleteFile(name);
  else
    return rocksdb::Status::NotSupported("this version of RocksDB cannot drop a table");
}

}  // namespace

std::expected<StateRebuild::Progress, std::string> StateRebuild::step(Database& database,
                                                                      const std::string& file) {
  StateCopy& copy = StateCopy::of(database);
  if (!old_tables_) {
    if (!is_state_table(database, file)) return Progress::not_needed;
    pause_state_compactions(database, true);
    deadline_ = std::chrono::steady_clock::now() + std::chrono::minutes(10);
    // List the tables before the rewrite, so that they contain none of the rewritten data.
    const std::vector<std::string> tables = state_tables(database);
    old_tables_.emplace(tables.begin(), tables.end());
    if (const auto begun = copy.begin_rewrite(); !begun) {
      end(database);
      return std::unexpected(begun.error());
    }
  }
  if (!copy.is_rewritten()) {
    if (std::chrono::steady_clock::now() < deadline_) return Progress::waiting;
    end(database);
    return std::unexpected(
        "a replica is suspended, or no other node has provided a stream's index");
  }
  rocksdb::Status status;
  for (const std::string& table : state_tables(database))
    if (status.ok() && old_tables_->contains(table)) status = drop_table(database.db(), table);
  end(database);
  if (!is_state_table(database, file)) return Progress::done;
  return std::unexpected(status.ok() ? "a compaction is using the table" : status.ToString());
}

void StateRebuild::end(Database& database) {
  old_tables_.reset();
  pause_state_compactions(database, false);
}

}  // namespace warren::storage
