// LinkingFileSystem: lets a blob file refer to the large values in a write-ahead log, so that they
// are written to the disk only once. RocksDB sees ordinary blob files. Owned by Database, which
// gives it to RocksDB for all files; any thread. Decision 0031.
#pragma once

#include <rocksdb/file_system.h>

#include <cstdint>
#include <memory>
#include <string>

#include "storage/linked_blobs/direct_reader.h"
#include "storage/linked_blobs/wal_index.h"

namespace warren::storage {

class LinkingFileSystem final : public rocksdb::FileSystemWrapper {
 public:
  static constexpr unsigned store_version = 3;  // older versions treat these files as damaged

  // Linking parses the logs and blob files that RocksDB writes. `unchanged` parses nothing.
  enum class Writes : std::uint8_t { parsed, unchanged };

  LinkingFileSystem(const std::shared_ptr<rocksdb::FileSystem>& disk, Writes writes)
      : FileSystemWrapper(disk), writes_(writes), direct_(*disk) {}
  // NOLINTNEXTLINE(readability-identifier-naming): RocksDB's CheckedCast requires this name.
  static const char* kClassName() { return "LinkingFileSystem"; }
  const char* Name() const override { return kClassName(); }

  // Values of this column family that are written from now on may be linked, if writes are parsed.
  // Linked blob files can always be read.
  void enable_links(std::uint32_t family) { index_.enable(family); }

  rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus NewRandomAccessFile(const std::string& name,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
                                        rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus GetFileSize(const std::string& name, const rocksdb::IOOptions& options,
                                std::uint64_t* size, rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus DeleteFile(const std::string& name, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;

 private:
  const Writes writes_;
  WalIndex index_;
  DirectReader direct_;
};

}  // namespace warren::storage
