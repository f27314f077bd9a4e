// Database: one node's RocksDB. Opens it only when nothing that was ever promised is in doubt:
// checks the write-ahead log itself first, cuts a torn tail, refuses any other damage and touches
// nothing then. Owned by the node; any thread. Design §2.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <string>

#include "storage/disk/read_watch.h"

namespace rocksdb {
class ColumnFamilyHandle;
class DB;
class Env;
class FileLock;
}  // namespace rocksdb

namespace warren::storage {

class SyncMark;

enum class OpenErrorKind : std::uint8_t {
  io,       // permissions, missing disk, another process holds the store
  corrupt,  // damage other than a torn tail; the store was left as it is
  foreign,  // not a store of ours, or of a version that we or this RocksDB cannot read
};

struct OpenError {
  OpenErrorKind kind = OpenErrorKind::io;
  std::string file;
  std::string text;  // for the operator: what is wrong and what may be done
};

// "FILE: what is wrong", for the operator.
std::string text_of(const OpenError& error);

// A store that a node must not start with: what is wrong, and what may be done.
OpenError damage(std::string file, const std::string& what);

// Why writes that the store acknowledged may be missing. Unless `none`, its replicas abstain.
enum class Loss : std::uint8_t {
  none,
  torn_tail,    // the log ends in a damaged write, and nothing proves that it was unacknowledged
  synced_data,  // the log ends before a write that was synced
  copied,       // the files are a copy, which may be older than the original
};

struct DatabaseOptions {
  // What a consumer that keeps up leaves behind dies here, unwritten. While one is written to a
  // file there are two of them in memory, of the 512 MiB that a node may have in all.
  std::size_t memtable_bytes = 64u << 20;
  // Bounds the replay at start.
  std::size_t wal_bytes = 256u << 20;
  std::size_t block_cache_bytes = 32u << 20;
  int open_files = 512;
  // What the log brings at the start stays in memory until commits make it large: on a disk that
  // has no room for the files that a replay writes.
  bool replay_in_memory = false;
  // If false, the optimisations that rely on RocksDB's private formats are off, and the formats
  // that are still needed are checked before the store is opened. Decision 0032.
  bool rocksdb_is_tested = true;
  rocksdb::Env* env = nullptr;  // null: the operating system's; tests cut the power with another
  std::string boot_id;  // changes when the machine restarts; empty: every crash may be a power cut
};

class Database {
 public:
  // Creates the store when the directory is empty or absent.
  static std::expected<std::unique_ptr<Database>, OpenError> open(const std::string& directory,
                                                                  const DatabaseOptions& options);
  ~Database();
  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;

  rocksdb::DB& db() const { return *db_; }
  rocksdb::ColumnFamilyHandle* log() const { return log_; }
  rocksdb::ColumnFamilyHandle* state() const { return state_; }
  rocksdb::ColumnFamilyHandle* identity() const { return identity_; }
  const std::shared_ptr<const void>& block_cache() const { return block_cache_; }
  std::uint64_t disk_id() const { return disk_id_; }  // random, once
  bool tail_was_torn() const { return tail_was_torn_; }
  Loss loss() const { return loss_; }  // found by this opening
  // After a loss, now or at an earlier start, from which some replica has not recovered. What is
  // missing may have been here.
  bool may_lack_replicas() const { return may_lack_replicas_; }
  const std::string& directory() const { return directory_; }
  ReadWatch& read_watch() { return read_watch_; }

  // After a synced write, before it is acknowledged. The committing thread only.
  void mark_synced();
  std::uint64_t synced_sequence() const { return synced_sequence_; }  // RocksDB's, as last marked

  // A program that cannot read this version refuses the store, and changes nothing. Only rises.
  unsigned version() const { return version_; }
  std::expected<void, OpenError> set_version(unsigned version);  // synced; one at a time
  // For how many seconds programs that read `version` had had the store when it was opened, with no
  // older one in between, as the last keep_program_age() told.
  std::uint64_t program_age(unsigned version) const;
  std::expected<void, OpenError> keep_program_age(unsigned version, std::uint64_t seconds);

 private:
  Database();
  friend class DatabaseOpener;
  // REQUIRES: the marker with the current version is durable.
  void enable_formats();

  std::string directory_;
  ReadWatch read_watch_;
  std::unique_ptr<rocksdb::Env> env_;  // a LinkingFileSystem over the given one
  rocksdb::FileLock* lock_ = nullptr;
  std::shared_ptr<const void> block_cache_;
  std::unique_ptr<rocksdb::DB> db_;
  rocksdb::ColumnFamilyHandle* default_ = nullptr;
  rocksdb::ColumnFamilyHandle* log_ = nullptr;
  rocksdb::ColumnFamilyHandle* state_ = nullptr;
  rocksdb::ColumnFamilyHandle* identity_ = nullptr;
  std::uint64_t disk_id_ = 0;
  bool may_pad_ = false;
  bool tail_was_torn_ = false;
  bool may_lack_replicas_ = false;
  std::atomic<unsigned> version_{1};
  unsigned aged_version_ = 0;  // 0: an older program, or none, had the store last
  std::uint64_t age_seconds_ = 0;
  Loss loss_ = Loss::none;
  std::unique_ptr<SyncMark> sync_mark_;
  std::atomic<std::uint64_t> synced_sequence_{0};
};

}  // namespace warren::storage
