// DirectReader: reads large values from write-ahead logs with direct I/O, through two reused
// buffers, or a temporary one. It caches nothing. Owned by LinkingFileSystem; any thread. Decision
// 0031.
#pragma once

#include <rocksdb/file_system.h>

#include <array>
#include <cstdint>
#include <mutex>
#include <span>
#include <string>

#include "storage/disk/io_memory.h"

namespace warren::storage {

class DirectReader {
 public:
  explicit DirectReader(rocksdb::FileSystem& disk) : disk_(disk) {}

  // Fills `out` with the bytes of a batch that start at `offset`. Returns false if the file system
  // has no direct I/O, or the read fails. The caller then reads through
  // the page cache, which reports any error.
  bool try_read(const std::string& path, std::uint64_t offset, std::span<char> out);

 private:
  struct Buffer {
    std::mutex mutex;
    IoMemory memory;  // allocated at its first use
  };

  rocksdb::FileSystem& disk_;
  std::array<Buffer, 2> buffers_;  // as many as a ReadPool keeps threads
};

}  // namespace warren::storage
