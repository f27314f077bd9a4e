#include "storage/log_records.h"

#include <rocksdb/utilities/debug.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace warren::storage {

namespace {

// RocksDB's stored format: the type of a key whose value lies in a blob file. The value of such a
// key is a byte 1, the number of the file as a varint, and the place in it.
constexpr int blob_index_type = 0x11;
constexpr std::size_t file_number_digits = 6;
constexpr std::size_t keys_at_once = 256;
// A smaller value is cheap to copy, and could pin a block that is much larger.
constexpr std::size_t smallest_lent_bytes = 8u << 10;

// The value may outlive the database. If it pins a block, it must be released before the cache.
struct LentRecord {
  std::shared_ptr<const void> block_cache;
  rocksdb::PinnableSlice value;
};

void lend_record(const Database& database, rocksdb::PinnableSlice& value, ReadEntry& read) {
  const auto lent = std::make_shared<LentRecord>();
  lent->block_cache = database.block_cache();
  lent->value = std::move(value);
  read.lent_data = lent->value.ToStringView();
  read.entry = parse_log_record_head(read.index, read.lent_data);
  read.lender = lent;
}

// Reads no blobs. The result includes deleted keys, and lists the newest version of a key first.
std::vector<rocksdb::KeyVersion> key_versions(const Database& database, const std::string& first,
                                              const std::string& last, std::size_t most) {
  std::vector<rocksdb::KeyVersion> versions;
  rocksdb::GetAllKeyVersions(&database.db(), database.log(), rocksdb::Slice(first),
                             rocksdb::Slice(last), most, &versions)
      .PermitUncheckedError();
  return versions;
}

}  // namespace

std::string blob_file_of(const Database& database, const std::string& key) {
  const auto versions = key_versions(database, key, key, 1);
  if (versions.empty() || versions.front().type != blob_index_type) return {};
  Decoder in(versions.front().value);
  if (in.u8() != 1) return {};
  std::string number = std::to_string(in.varint());
  number.insert(0, file_number_digits - std::min(file_number_digits, number.size()), '0');
  return database.directory() + "/" + number + ".blob";
}

ReadEntry read_record(const Database& database, const LogKey& key, EntryData data) {
  ReadEntry result{key.index, std::nullopt, {}};
  const std::string encoded = log_key(key.group, key.index, key.generation);
  rocksdb::PinnableSlice record;
  const auto status = database.db().Get(rocksdb::ReadOptions(), database.log(), encoded, &record);
  if (status.IsNotFound()) return result;
  if (status.ok() && data == EntryData::lent && record.size() >= smallest_lent_bytes)
    lend_record(database, record, result);
  else if (status.ok())
    result.entry = parse_log_record(key.index, record.ToStringView());
  if (result.entry) return result;
  const std::string file = blob_file_of(database, encoded);
  result.error = (file.empty() ? database.directory() : file) + ": " +
                 (status.ok() ? "malformed record" : status.ToString());
  return result;
}

void delete_log_records(rocksdb::WriteBatch& batch, rocksdb::ColumnFamilyHandle* family,
                        raft::GroupId group, IndexRange range,
                        const std::function<Generation(raft::Index)>& generation_at) {
  // Wider than this, one range tombstone is cheaper than one for each entry.
  constexpr std::uint64_t single_deletes = 8;
  if (range.last.value - range.first.value >= single_deletes) {
    batch.DeleteRange(family, log_key(group, range.first, 0), log_key(group, range.last.next(), 0));
    return;
  }
  for (raft::Index index = range.first; index <= range.last; index = index.next())
    batch.Delete(family, log_key(group, index, generation_at(index)));
}

RecordRange::RecordRange(const Database& database, raft::GroupId group, raft::Index first,
                         raft::Index end, rocksdb::ReadOptions options)
    : database_(database),
      group_(group),
      position_(log_key(group, first, 0)),
      end_(log_key(group, end, 0)) {
  options.iterate_upper_bound = &bound_;
  iterator_.reset(database.db().NewIterator(options, database.log()));
  iterator_->Seek(position_);
}

void RecordRange::next() {
  position_ = key();
  iterator_->Next();
}

// A failed iterator does not report its key, so search for the first record that cannot be read.
Damage RecordRange::damage() const {
  std::string from = position_;
  for (auto versions = key_versions(database_, from, end_, keys_at_once); !versions.empty();
       versions = key_versions(database_, from, end_, keys_at_once)) {
    for (const rocksdb::KeyVersion& version : versions) {
      const auto key = parse_log_key(version.user_key);
      if (!key || version.user_key == end_) continue;
      const ReadEntry read = read_record(database_, *key);
      if (!read.error.empty()) return {group_, key->index, read.error};
    }
    from = versions.back().user_key + '\0';
  }
  return {group_, {}, database_.directory() + ": " + iterator_->status().ToString()};
}

}  // namespace warren::storage
