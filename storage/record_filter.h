// RecordFilter: what the log's owners, the keeper of space and RocksDB's compactions tell each
// other of the column family "log": which entries were deleted since somebody looked, and what of
// the others is still wanted. One a database, owned by its options; any thread. Design §2.
#pragma once

#include <rocksdb/compaction_filter.h>

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "raft/types.h"
#include "storage/database.h"
#include "storage/record_trimmer.h"

namespace warren::storage {

// Deleted entries of one group: between which indexes, and about how many.
struct DeletedEntries {
  raft::Index first;
  raft::Index last;
  std::uint64_t count = 0;
};

// Of one group: its records below `end`, which is no higher than where the contiguous log begins.
struct Trimming {
  std::shared_ptr<const RecordTrimmer> trimmer;
  raft::Index end;
};

class RecordFilter final : public rocksdb::CompactionFilterFactory {
 public:
  // Of this database. Null: it was opened without one.
  static RecordFilter* of(const Database& database);

  // Durably.
  void note_deleted(raft::GroupId group, const DeletedEntries& deleted);
  // Since the last call.
  std::map<raft::GroupId, DeletedEntries> take_deleted();
  std::uint64_t deleted() const;  // entries of all groups since then

  // Trimmers are about to be made for start(), which leaves out what is forgotten from here on.
  void prepare();
  // From now on compactions that somebody asks for trim these groups' records, until stop().
  void start(std::map<raft::GroupId, Trimming> trimmings);
  void stop();
  // The group's records go, and others with the same keys may come: whatever was prepared or
  // started knows nothing of those.
  void forget(raft::GroupId group);

  std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(
      const rocksdb::CompactionFilter::Context& context) override;
  const char* Name() const override { return "warren.RecordFilter"; }

 private:
  friend class RecordTrimming;
  // For the entry; null: none.
  std::shared_ptr<const RecordTrimmer> trimmer_for(std::string_view key, raft::Index& index) const;

  mutable std::mutex mutex_;
  std::map<raft::GroupId, DeletedEntries> deleted_;
  std::map<raft::GroupId, Trimming> trimmings_;
  std::set<raft::GroupId> forgotten_;  // since prepare()
};

}  // namespace warren::storage
