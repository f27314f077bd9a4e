// Reading the records of the column family "log" so that a damaged one is identified, with its
// file, and affects no other. Private to this library; any thread.
#pragma once

#include <rocksdb/db.h>

#include <functional>
#include <memory>
#include <string>

#include "storage/index_runs.h"
#include "storage/integrity/damage_reports.h"
#include "storage/keys.h"
#include "storage/read_pool.h"

namespace warren::storage {

// The path of the blob file that holds a record; empty if there is none. RocksDB's errors omit it.
std::string blob_file_of(const Database& database, const std::string& key);

// An error starts with the name of the file, and is the same for all records that share its cause.
ReadEntry read_record(const Database& database, const LogKey& key,
                      EntryData data = EntryData::copied);

// A wide range is deleted in all generations, and a narrow one only in those of `generation_at`.
void delete_log_records(rocksdb::WriteBatch& batch, rocksdb::ColumnFamilyHandle* family,
                        raft::GroupId group, IndexRange range,
                        const std::function<Generation(raft::Index)>& generation_at);

// The records of one group from `first` up to, not including, `end`. RocksDB reads a value as soon
// as it reaches its key, so without the bound a damaged record beyond it would fail the iteration.
// With the default options it can skip a damaged table: see integrity/checked_scan.h.
class RecordRange {
 public:
  static constexpr raft::Index no_end{~std::uint64_t{0}};

  RecordRange(const Database& database, raft::GroupId group, raft::Index first, raft::Index end,
              rocksdb::ReadOptions options = {});
  RecordRange(const RecordRange&) = delete;
  RecordRange& operator=(const RecordRange&) = delete;

  bool valid() const { return iterator_->Valid(); }
  void next();
  std::string_view key() const { return iterator_->key().ToStringView(); }
  std::string_view value() const { return iterator_->value().ToStringView(); }

  bool failed() const { return !iterator_->status().ok(); }
  // Returns the damage that stopped the iteration. The index is 0 if a table of keys is damaged.
  // REQUIRES: failed().
  Damage damage() const;

 private:
  const Database& database_;
  const raft::GroupId group_;
  std::string position_;  // the first key, and then the last one that was read
  const std::string end_;
  const rocksdb::Slice bound_ = end_;
  std::unique_ptr<rocksdb::Iterator> iterator_;
};

}  // namespace warren::storage
