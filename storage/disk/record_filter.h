// RecordFilter: state of the column family "log" that is shared by the group logs, the
// SpaceReclaimer and RocksDB's compactions: which entries were deleted since the last sweep, and
// which parts of the others are still needed. One per database, owned by its options; any thread.
// Design §2.
#pragma once

#include <rocksdb/compaction_filter.h>

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "raft/types.h"
#include "storage/database.h"
#include "storage/disk/record_trimmer.h"

namespace warren::storage {

// The index range and approximate number of one group's deleted entries.
struct DeletedEntries {
  raft::Index first;
  raft::Index last;
  std::uint64_t count = 0;
};

// Trims one group's records below `end`, which is at most the start of the contiguous log.
struct Trimming {
  std::shared_ptr<const RecordTrimmer> trimmer;
  raft::Index end;
};

class RecordFilter final : public rocksdb::CompactionFilterFactory {
 public:
  // Returns the database's filter, or null if it was opened without one.
  static RecordFilter* of(const Database& database);

  // Records entries whose deletion is durable.
  void note_deleted(raft::GroupId group, const DeletedEntries& deleted);
  // Returns the deletions recorded since the last call.
  std::map<raft::GroupId, DeletedEntries> take_deleted();
  std::uint64_t deleted() const;  // entries of all groups since take_deleted()
  // Counts the bytes that have left a contiguous log without being deleted (log_growth.h).
  void note_retained(raft::GroupId group, std::int64_t bytes);
  std::uint64_t retained(std::span<const raft::GroupId> groups) const;
  void begin_transfer() {
    ++last_transfer_;
    ++open_transfers_;
  }
  void end_transfer() { --open_transfers_; }
  std::uint64_t transfer() const { return open_transfers_ > 0 ? last_transfer_.load() : 0; }

  // Call before creating the trimmers for start(), which skips the groups that are passed to
  // forget() after this call.
  void prepare();
  // Until stop(), manual compactions trim these groups' records.
  void start(std::map<raft::GroupId, Trimming> trimmings);
  void stop();
  // Call when the group's records are removed. New records may reuse their keys, so trimmers that
  // were prepared or started earlier must not be applied to them.
  void forget(raft::GroupId group);

  std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(
      const rocksdb::CompactionFilter::Context& context) override;
  const char* Name() const override { return "warren.RecordFilter"; }

 private:
  friend class RecordTrimming;
  // Returns the trimmer for the entry with this key, or null if there is none.
  std::shared_ptr<const RecordTrimmer> trimmer_for(std::string_view key, raft::Index& index) const;

  std::atomic<std::uint64_t> last_transfer_{0}, open_transfers_{0};
  mutable std::mutex mutex_;
  std::map<raft::GroupId, std::int64_t> retained_;
  std::map<raft::GroupId, DeletedEntries> deleted_;
  std::map<raft::GroupId, Trimming> trimmings_;
  std::set<raft::GroupId> forgotten_;  // since prepare()
};

}  // namespace warren::storage
