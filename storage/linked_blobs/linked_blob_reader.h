// LinkedBlobReader: presents a linked blob file (blob_layout.h) to RocksDB as an ordinary one.
// Owned by RocksDB; any thread.
//
// RocksDB keeps hundreds of files open, and counts one descriptor for each. The extents are
// therefore searched in the file instead of in memory, and a link is open only during a read.
#pragma once

#include <rocksdb/file_system.h>

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "storage/linked_blobs/blob_layout.h"
#include "storage/linked_blobs/direct_reader.h"
#include "storage/linked_blobs/read_history.h"

namespace warren::storage {

template <typename T>
using IoResult = std::expected<T, rocksdb::IOStatus>;

// The result is nullopt for an ordinary blob file.
IoResult<std::optional<BlobTrailer>> read_trailer(rocksdb::FileSystem& disk,
                                                  const std::string& path);

class LinkedBlobReader final : public rocksdb::FSRandomAccessFile {
 public:
  LinkedBlobReader(rocksdb::FileSystem& disk, DirectReader& direct, std::string path,
                   std::unique_ptr<rocksdb::FSRandomAccessFile> file, const BlobTrailer& trailer);

  rocksdb::IOStatus Read(std::uint64_t offset, std::size_t bytes, const rocksdb::IOOptions& options,
                         rocksdb::Slice* result, char* scratch,
                         rocksdb::IODebugContext* debug) const override;
  void Hint(AccessPattern pattern) override { file_->Hint(pattern); }

 private:
  // The extents that one read has last loaded, so that their neighbours need no system call.
  struct Window {
    std::uint64_t first = 0;
    std::string bytes;
  };

  // The number after the last extent gives an empty sentinel at the end of the file. An extent
  // outside the window is loaded into it, with up to `count` - 1 further ones.
  IoResult<BlobExtent> read_extent(Window& window, std::uint64_t number, std::uint64_t count) const;
  IoResult<std::uint64_t> find_section(std::uint64_t offset) const;
  IoResult<std::uint64_t> find_extent(Window& window, std::uint64_t offset) const;
  // Reads from `offset` up to the end of the extent or of `out`, and returns how many bytes.
  IoResult<std::size_t> read_part(Window& window, std::uint64_t number, std::span<char> out,
                                  std::uint64_t offset) const;
  // Fills `out` with the bytes of a batch that start at `offset` in a write-ahead log.
  rocksdb::IOStatus read_link(std::uint8_t link, std::span<char> out, std::uint64_t offset) const;

  rocksdb::FileSystem& disk_;
  DirectReader& direct_;
  const std::string path_;
  const std::unique_ptr<rocksdb::FSRandomAccessFile> file_;
  const BlobTrailer trailer_;
  // The start of the first extent of each section of the table, or 0 until a search has read it.
  mutable std::vector<std::atomic<std::uint64_t>> section_starts_;
  mutable std::array<ReadHistory, max_blob_links> histories_;
};

}  // namespace warren::storage
