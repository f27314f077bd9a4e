#include "storage/integrity/log_scrub.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "storage/integrity/state_copy.h"
#include "storage/log_records.h"

namespace warren::storage {

namespace {

// In bytes of the budget: a small entry costs more than its size, and a damaged one causes a
// repair.
constexpr std::size_t entry_cost = 256;
constexpr std::size_t damage_cost = 32u << 10;

// RocksDB can still read a deleted file while it keeps it open. Including a file that a compaction
// has just deleted is harmless, because no record points to it.
std::set<std::string> deleted_blob_files(const Database& database) {
  rocksdb::ColumnFamilyMetaData log;
  database.db().GetColumnFamilyMetaData(database.log(), &log);
  std::set<std::string> deleted;
  for (const rocksdb::BlobMetaData& file : log.blob_files) {
    std::string path = database.directory() + "/" + file_named_in(file.blob_file_name);
    std::error_code error;
    if (!std::filesystem::exists(path, error) && !error) deleted.insert(std::move(path));
  }
  return deleted;
}

}  // namespace

bool LogScrub::read_piece(Database& database, std::size_t max_bytes) {
  read_bytes_ = 0;
  if (groups_.empty()) {
    deleted_files_ = deleted_blob_files(database);
    // Read the list of groups from memory, so that a damaged table cannot end the pass.
    const std::string members(1, static_cast<char>(StateTag::member));
    for (const auto& [group, member] : StateCopy::of(database).with_prefix(members))
      groups_.emplace_back(Decoder(group).u32());
  }
  while (!groups_.empty() && max_bytes > 0) {
    if (!read_group(database, max_bytes)) continue;
    groups_.pop_back();
    next_ = {};
  }
  return groups_.empty();
}

// Returns false if the budget is spent or a damaged entry was skipped.
bool LogScrub::read_group(const Database& database, std::size_t& budget) {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  DamageCounts& counts = damage_counts(database);
  RecordRange records(database, groups_.back(), next_, RecordRange::no_end, options);
  for (; records.valid(); records.next()) {
    read_bytes_ += records.value().size();
    const auto key = parse_log_key(records.key());
    if (!key) continue;
    // An index may have records in several generations, which must be read in the same call.
    if (budget == 0 && key->index >= next_) return false;
    budget -= std::min(budget, records.value().size() + entry_cost);
    next_ = key->index.next();
    counts.scrubbed_bytes += records.value().size();
    if (deleted_files_.empty()) continue;
    const std::string file = blob_file_of(database, std::string(records.key()));
    if (!deleted_files_.contains(file)) continue;
    report_damage(database, {key->group, key->index, file + ": the file was deleted"});
    budget -= std::min(budget, damage_cost);
  }
  if (!records.failed()) return true;
  const Damage damage = records.damage();
  report_damage(database, damage);
  budget -= std::min(budget, damage_cost);
  next_ = damage.index.next();
  return damage.index == raft::Index();
}

}  // namespace warren::storage
