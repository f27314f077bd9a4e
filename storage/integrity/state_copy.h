// StateCopy: the column family "state" in memory, without the contents of snapshots' parts. Every
// write to the database updates it. A serving node reads its records here, so a damaged table
// cannot stop it, and can be replaced (state_rebuild.h). Owned by the Database; any thread.
#pragma once

#include <atomic>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "raft/types.h"
#include "storage/database.h"

namespace rocksdb {
class Status;
class WriteBatch;
struct WriteOptions;
}  // namespace rocksdb

namespace warren::storage {

class StateCopy {
 public:
  // Returns a database whose Write() keeps a copy. Other ways to write must not touch `family`.
  static std::unique_ptr<rocksdb::DB> attach(std::unique_ptr<rocksdb::DB> db,
                                             rocksdb::ColumnFamilyHandle* family);
  static StateCopy& of(const Database& database);
  // Call before the first write. An error names the damaged table.
  std::expected<void, std::string> load();

  // These never wait for the disk. A write is visible here just after it is visible in RocksDB.
  std::optional<std::string> get(std::string_view key) const;
  using Records = std::vector<std::pair<std::string, std::string>>;
  Records with_prefix(std::string_view prefix) const;  // in order; the keys lack the prefix

  // Writes all records again, synced, and asks each group for the parts of its snapshot.
  std::expected<void, std::string> begin_rewrite();
  bool take_rewrite_request(raft::GroupId group);  // true once after each begin_rewrite()
  // Every part that existed at begin_rewrite() has been written again or deleted.
  bool is_rewritten() const;

 private:
  class CopyingDb;
  class Updater;

  StateCopy(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family) : db_(db), family_(family) {}
  rocksdb::Status write(const rocksdb::WriteOptions& options, rocksdb::WriteBatch& batch);
  std::expected<void, std::string> load_range(const std::string& first, const std::string& end);
  void request_part(const std::string& key);  // REQUIRES: mutex_ is held

  rocksdb::DB& db_;
  rocksdb::ColumnFamilyHandle* const family_;
  std::mutex write_mutex_;    // held during a write, so that the copy sees writes in order
  mutable std::mutex mutex_;  // guards the fields below; never held during I/O
  // A part is listed, with an empty value, only until the part index points to it.
  std::map<std::string, std::string, std::less<>> records_;
  std::set<std::string, std::less<>> old_parts_;  // keys, not yet rewritten
  std::set<raft::GroupId> requests_;
  std::atomic<bool> has_requests_ = false;  // atomic because every group polls it on every tick
};

}  // namespace warren::storage
