// The layout of a linked blob file. RocksDB sees an ordinary blob file, whose bytes are a sequence
// of extents. Each extent is stored in NNNNNN.blob itself, or in one of its links: NNNNNN.blob.1 to
// NNNNNN.blob.4, which are hard links to write-ahead logs. Pure; any thread. Decision 0031.
//
//   file     [the bytes of its own extents][extent]...[trailer]
//   extent   [start: u64][link: u8][offset: u64]      in the order of their starts
//   trailer  ["WARRENLB"][size: u64][offset of the first extent: u64][number of extents: u64]
//
// Numbers are big-endian. The trailer has the size of RocksDB's footer, which starts differently.
// Nothing here has a checksum, because RocksDB verifies the key and the CRC of all that it reads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace warren::storage {

// A memtable's values may be in several logs, because a flush of any column family starts a new
// one.
constexpr std::uint8_t max_blob_links = 4;

std::string link_path(const std::string& blob_path, std::uint8_t link);

struct BlobExtent {
  static constexpr std::size_t encoded_bytes = 17;

  std::uint64_t start = 0;   // in the file as RocksDB sees it; it ends where the next one starts
  std::uint8_t link = 0;     // 0: the blob file itself
  std::uint64_t offset = 0;  // in that file; in a link, record headers interrupt the bytes
};

struct BlobTrailer {
  static constexpr std::size_t encoded_bytes = 32;

  std::uint64_t size = 0;  // as RocksDB sees it
  std::uint64_t table_offset = 0;
  std::uint64_t extents = 0;
};

std::string encode(const BlobExtent& extent);
std::string encode(const BlobTrailer& trailer);
BlobExtent decode_extent(std::string_view bytes);
// Returns nullopt if these last bytes of a file are not a valid trailer.
std::optional<BlobTrailer> decode_trailer(std::string_view bytes, std::uint64_t file_size);

}  // namespace warren::storage
