// FileListing: RocksDB's list of the files of the column family "log". RocksDB builds it under its
// mutex, in a time that grows with the number of files. A large store's list is therefore renewed
// only after flushes and compactions have changed a 64th of it, which costs the same for each
// written byte in a store of any size. Owned by the SpaceReclaimer; one thread at a time.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "storage/database.h"
#include "storage/disk/copy_steps.h"
#include "storage/disk/space_plan.h"

namespace rocksdb {
class EventListener;
}

namespace warren::storage {

// Totals since the store was opened. Any thread.
struct FileCounts {
  std::atomic<std::uint64_t> flushed_bytes = 0;  // written to blob files by flushes
  std::atomic<std::uint64_t> copied_bytes = 0;   // written to blob files by compactions
  std::atomic<std::uint64_t> changed_bytes = 0;  // added to the files of "log", or turned garbage
  std::atomic<std::uint64_t> state_jobs = 0;     // flushes and compactions of "state"
  std::atomic<std::uint64_t> listings = 0;       // by a FileListing
};

// For the database's options. It maintains the counts.
std::shared_ptr<rocksdb::EventListener> make_file_listener();
FileCounts& file_counts(const Database& database);  // lives as long as the database

class FileListing {
 public:
  explicit FileListing(const Database& database)
      : database_(database), counts_(file_counts(database)) {}

  void renew();
  void renew_if_outdated();

  // These two set only `files`, `key_bytes` and `entries`.
  const SpaceUse& files() const { return files_; }
  const SpaceUse& sum() const { return sum_; }  // as if all blob files were one
  const std::vector<KeyTable>& tables() const { return tables_; }

 private:
  const Database& database_;
  FileCounts& counts_;
  SpaceUse files_, sum_;
  std::vector<KeyTable> tables_;
  std::uint64_t outdated_at_ = 0;  // a value of FileCounts::changed_bytes
};

}  // namespace warren::storage
