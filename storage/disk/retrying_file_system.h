// RetryingFileSystem: wraps the operating system's file system so that an operation that runs out
// of space waits (see storage/disk/disk_room.h) and then resumes where it stopped. Any thread.
//
// RocksDB's logs (write-ahead log and manifest) are buffered in memory and written when they are
// synced, which every commit does. While a write waits, its partial data is truncated from the
// file. A crash then leaves only complete records; a torn one would force the replicas to abstain
// from voting. Padded writes and large ones bypass the page cache (decision 0023).
//
// Some file systems (network or thinly provisioned ones) report a full disk only on sync. A log
// write survives that too, but for a table it is an I/O error.
#pragma once

#include <rocksdb/file_system.h>

#include <atomic>
#include <memory>
#include <mutex>
#include <string>

namespace warren::storage {

class DiskRoom;
class RetryingFile;

class RetryingFileSystem : public rocksdb::FileSystemWrapper {
 public:
  RetryingFileSystem(const std::shared_ptr<rocksdb::FileSystem>& disk, DiskRoom& room);
  // NOLINTNEXTLINE(readability-identifier-naming): RocksDB's CheckedCast requires this name.
  static const char* kClassName() { return "PatientFileSystem"; }
  const char* Name() const override { return kClassName(); }

  // From now on, the newest write-ahead log is padded (log_padding.h).
  void enable_padding() { pads_ = true; }

  rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus ReopenWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                       std::unique_ptr<rocksdb::FSWritableFile>* result,
                                       rocksdb::IODebugContext* debug) override;
  rocksdb::FileOptions OptimizeForLogWrite(const rocksdb::FileOptions& options,
                                           const rocksdb::DBOptions& database) const override;
  rocksdb::IOStatus NewLogger(const std::string& name, const rocksdb::IOOptions& options,
                              std::shared_ptr<rocksdb::Logger>* result,
                              rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus CreateDir(const std::string& name, const rocksdb::IOOptions& options,
                              rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus CreateDirIfMissing(const std::string& name, const rocksdb::IOOptions& options,
                                       rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus DeleteFile(const std::string& name, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus RenameFile(const std::string& from, const std::string& to,
                               const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus LockFile(const std::string& name, const rocksdb::IOOptions& options,
                             rocksdb::FileLock** lock, rocksdb::IODebugContext* debug) override;

 private:
  friend class RetryingFile;

  rocksdb::IOStatus open(const std::string& name, int flags,
                         std::unique_ptr<rocksdb::FSWritableFile>* result);

  DiskRoom& room_;
  std::atomic<bool> pads_ = false;
  std::mutex newest_log_mutex_;  // taken before a file's mutex
  RetryingFile* newest_log_ = nullptr;
};

}  // namespace warren::storage
