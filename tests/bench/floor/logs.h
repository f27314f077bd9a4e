// Where a replica stores its entries.
#pragma once

#include <fcntl.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <unistd.h>

#include <memory>
#include <string>

#include "tests/bench/floor/require.h"

namespace warren::bench {

// Overwrites one file again and again, which is the cheapest way to sync.
class FileLog {
 public:
  FileLog() { write_and_sync(std::string(file_bytes, '\0'), 4096); }
  ~FileLog() { ::close(file_); }

  void append(const std::string& entry) { write_and_sync(entry, entry.size()); }

 private:
  void write_and_sync(const std::string& bytes, std::size_t piece) {
    for (std::size_t at = 0; at < bytes.size(); at += piece, offset_ += piece)
      require(::pwrite(file_, &bytes[at], piece, static_cast<off_t>(offset_ % file_bytes)) > 0,
              "pwrite");
    require(::fdatasync(file_) == 0, "fdatasync");
  }

  static constexpr std::size_t file_bytes = 16u << 20;
  const int file_ = ::open(".", O_TMPFILE | O_WRONLY, 0600);
  std::size_t offset_ = 0;
};

// RocksDB at its cheapest: a FileLog replaces the write-ahead log, and each entry replaces the
// previous one, so that a flush has almost nothing to write.
class RocksDbLog {
 public:
  RocksDbLog() {
    rocksdb::Options options;
    options.env = memory_.get();
    options.create_if_missing = true;
    options.write_buffer_size = 16u << 20;
    rocksdb::DB* opened = nullptr;
    require(rocksdb::DB::Open(options, "/floor", &opened).ok(), "RocksDB open");
    database_.reset(opened);
  }

  void append(const std::string& entry) {
    file_.append(entry);
    rocksdb::WriteOptions options;
    options.disableWAL = true;
    require(database_->Put(options, "entry", entry).ok(), "RocksDB put");
  }

 private:
  FileLog file_;
  std::unique_ptr<rocksdb::Env> memory_{rocksdb::NewMemEnv(rocksdb::Env::Default())};
  std::unique_ptr<rocksdb::DB> database_;
};

}  // namespace warren::bench
