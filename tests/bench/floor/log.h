// Log: RocksDB at its cheapest. One file is overwritten again and again in place of the write-ahead
// log, without checksums. Each batch replaces the previous one in the memtable, so a flush has
// almost nothing to write. Nothing can be read back. One thread at a time.
#pragma once

#include <fcntl.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <memory>
#include <string_view>

#include "tests/bench/floor/require.h"

namespace warren::bench {

class Log {
 public:
  // The file is in the current directory, and has no name.
  Log() {
    require(file_ >= 0, "create the log");
    ::fcntl(file_, F_SETFL, O_DIRECT);  // not every file system supports it
    while (offset_ < file_bytes)
      write_pages(buffer_->bytes.size());
    require(::fsync(file_) == 0, "fsync");
    rocksdb::Options options;
    options.env = memory_.get();
    options.create_if_missing = true;
    options.write_buffer_size = 16u << 20;
    rocksdb::DB* opened = nullptr;
    require(rocksdb::DB::Open(options, "/floor", &opened).ok(), "open RocksDB");
    database_.reset(opened);
  }

  void append(std::string_view bytes) {
    while (!bytes.empty()) {
      if (used_ == buffer_->bytes.size()) write_buffer();
      const std::size_t count = std::min(bytes.size(), buffer_->bytes.size() - used_);
      std::memcpy(&buffer_->bytes[used_], bytes.data(), count);
      used_ += count;
      bytes.remove_prefix(count);
    }
  }

  void sync() {
    if (used_ == 0) return;
    write_buffer();
    require(::fdatasync(file_) == 0, "fdatasync");
  }

 private:
  static constexpr std::size_t page_bytes = 4096, file_bytes = 64u << 20;
  struct alignas(page_bytes) Buffer {
    std::array<char, 2u << 20> bytes;
  };

  void write_buffer() {
    rocksdb::WriteOptions options;
    options.disableWAL = true;
    require(database_->Put(options, "batch", {buffer_->bytes.data(), used_}).ok(), "put a batch");
    if (offset_ + used_ > file_bytes) offset_ = 0;
    write_pages((used_ + page_bytes - 1) / page_bytes * page_bytes);
    used_ = 0;
  }

  void write_pages(std::size_t bytes) {
    const ssize_t written =
        ::pwrite(file_, buffer_->bytes.data(), bytes, static_cast<off_t>(offset_));
    require(written == static_cast<ssize_t>(bytes), "write the log");
    offset_ += bytes;
  }

  const int file_ = ::open(".", O_TMPFILE | O_WRONLY, 0600);
  std::size_t offset_ = 0, used_ = 0;
  std::unique_ptr<Buffer> buffer_ = std::make_unique<Buffer>();
  std::unique_ptr<rocksdb::Env> memory_{rocksdb::NewMemEnv(rocksdb::Env::Default())};
  std::unique_ptr<rocksdb::DB> database_;
};

}  // namespace warren::bench
