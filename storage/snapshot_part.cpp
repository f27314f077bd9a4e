#include <rocksdb/db.h>

#include <chrono>
#include <thread>

#include "storage/integrity/state_copy.h"
#include "storage/keys.h"
#include "storage/log_records.h"
#include "storage/snapshot_store.h"

namespace warren::storage {

// A snapshot that rewrites the part moves it to another record, and StateCopy may learn of that
// just after the database. A record that is missing is therefore looked up again.
std::optional<std::string> read_snapshot_part(Database& database, raft::GroupId group,
                                              std::string_view key) {
  constexpr int attempts = 100;  // a millisecond apart
  const StateCopy& copy = StateCopy::of(database);
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  for (int attempt = 0; attempt < attempts; ++attempt) {
    const auto record =
        decode_snapshot(copy.get(state_key(StateTag::snapshot, group)).value_or(""));
    if (!record) return std::nullopt;
    const auto indexed = copy.get(part_index_key(group, record->generation, key));
    if (!indexed) return std::nullopt;
    std::string bytes;
    const rocksdb::Status status = database.db().Get(
        options, database.state(), part_data_key(group, Decoder(*indexed).u64(), key), &bytes);
    if (status.ok()) return bytes;
    if (!status.IsNotFound()) {
      report_damage(database, {{}, {}, status.ToString()});
      return std::nullopt;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return std::nullopt;
}

std::set<std::string> snapshot_part_keys(Database& database, raft::GroupId group) {
  const StateCopy& copy = StateCopy::of(database);
  const auto record = decode_snapshot(copy.get(state_key(StateTag::snapshot, group)).value_or(""));
  std::set<std::string> keys;
  if (!record) return keys;
  for (const auto& [key, number] : copy.with_prefix(part_index_key(group, record->generation, "")))
    keys.insert(key);
  return keys;
}

}  // namespace warren::storage
