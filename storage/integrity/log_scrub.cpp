#include "storage/integrity/log_scrub.h"

#include <algorithm>
#include <filesystem>
#include <memory>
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

// Returns the index after the group's last record. Damage there hides it.
raft::Index end_of_records(const Database& database, raft::GroupId group) {
  const std::string first = log_key(group, {}, 0), last = log_key(group, RecordRange::no_end, 0);
  const rocksdb::Slice bound = first;
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  options.iterate_lower_bound = &bound;
  const std::unique_ptr<rocksdb::Iterator> records(
      database.db().NewIterator(options, database.log()));
  records->SeekForPrev(last);
  const auto key = records->Valid() ? parse_log_key(records->key().ToStringView()) : std::nullopt;
  return key ? key->index.next() : RecordRange::no_end;
}

}  // namespace

void LogScrub::begin_pass(const Database& database) {
  is_in_pass_ = true;
  deleted_files_ = deleted_blob_files(database);
  // Read the list of groups from memory, so that a damaged table cannot end the pass.
  const std::string members(1, static_cast<char>(StateTag::member));
  for (const auto& [group, member] : StateCopy::of(database).with_prefix(members))
    groups_.emplace_back(Decoder(group).u32());
}

ScrubPosition LogScrub::position() const {
  return {.group = groups_.back(), .index = std::max(next_, raft::Index(1))};
}

void LogScrub::resume(const Database& database, const ScrubPosition& position) {
  begin_pass(database);
  std::erase_if(groups_, [&](raft::GroupId group) { return group > position.group; });
  if (!groups_.empty() && groups_.back() == position.group) next_ = position.index;
}

bool LogScrub::read_piece(Database& database, std::size_t max_bytes) {
  read_bytes_ = 0;
  if (!is_in_pass_) begin_pass(database);
  while (!groups_.empty() && max_bytes > 0) {
    if (!end_) end_ = end_of_records(database, groups_.back());
    if (next_ < *end_ && !read_group(database, max_bytes)) continue;
    groups_.pop_back();
    next_ = {};
    end_.reset();
  }
  is_in_pass_ = !groups_.empty();
  return !is_in_pass_;
}

// Returns false if the budget is spent or a damaged entry was skipped.
bool LogScrub::read_group(const Database& database, std::size_t& budget) {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  DamageCounts& counts = damage_counts(database);
  RecordRange records(database, groups_.back(), next_, *end_, options);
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
