// BlobLinks: the hard links from one blob file that is being written to the write-ahead logs that
// contain its values. Owned by LinkedBlobWriter; one thread at a time. Decision 0031.
#pragma once

#include <rocksdb/file_system.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "storage/linked_blobs/wal_index.h"

namespace warren::storage {

// Deletes the links of a blob file durably, so that none is left when that file is deleted next.
rocksdb::IOStatus delete_links(rocksdb::FileSystem& disk, const std::string& blob_path);

class BlobLinks {
 public:
  BlobLinks(rocksdb::FileSystem& disk, WalIndex& index, std::string blob_path);

  // Returns the number of the link, which is made if needed, or nullopt if that is not possible.
  std::optional<std::uint8_t> link_to(WalNumber log);
  bool empty() const { return logs_.empty(); }
  rocksdb::IOStatus sync();

 private:
  bool add(WalNumber log);

  rocksdb::FileSystem& disk_;
  WalIndex& index_;
  const std::string blob_path_;
  std::vector<WalNumber> logs_;  // link 1 is first
};

}  // namespace warren::storage
