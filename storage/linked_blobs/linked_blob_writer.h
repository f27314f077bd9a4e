// LinkedBlobWriter: receives a blob file from RocksDB, and omits the values that it can refer to in
// a write-ahead log (blob_layout.h). If there are none, the result is an ordinary blob file. Owned
// by RocksDB; one thread at a time. Decision 0031.
//
// RocksDB's blob file is a header of 30 bytes, records, and a footer of 32 bytes. Numbers are
// little-endian.
//   record  [key size: u64][value size: u64][12 bytes][crc32c of key and value: u32][key][value]
#pragma once

#include <rocksdb/file_system.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "storage/linked_blobs/blob_layout.h"
#include "storage/linked_blobs/blob_links.h"
#include "storage/linked_blobs/wal_index.h"

namespace warren::storage {

class LinkedBlobWriter final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  LinkedBlobWriter(rocksdb::FileSystem& disk, WalIndex& index, const std::string& path,
                   std::unique_ptr<rocksdb::FSWritableFile> file);

  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           const rocksdb::DataVerificationInfo& info,
                           rocksdb::IODebugContext* debug) override;
  // Completes the file and makes it durable. RocksDB refers to a blob file only after this.
  rocksdb::IOStatus Close(const rocksdb::IOOptions& options,
                          rocksdb::IODebugContext* debug) override;

 private:
  enum class Part : std::uint8_t { record_header, key, copied, omitted };

  void begin_next_part();
  void begin_value();
  rocksdb::IOStatus write(std::string_view bytes);
  rocksdb::IOStatus finish();

  WalIndex& index_;
  BlobLinks links_;
  Part part_ = Part::copied;
  std::uint64_t part_left_;
  std::string record_;        // the header and the key of the current record
  std::uint64_t size_ = 0;    // as RocksDB sees it
  std::uint64_t stored_ = 0;  // the bytes of size_ that go to the file itself
  std::vector<BlobExtent> extents_{BlobExtent()};
};

}  // namespace warren::storage
