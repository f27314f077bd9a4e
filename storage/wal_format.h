// The framing of RocksDB's write-ahead log. Pure; any thread.
//
// A file consists of blocks of 32 KiB, and a record never crosses a block. A batch is one full
// record, or a first record, any number of middle ones, and a last one.
//   record  [crc32c of type and payload, masked: u32 le][length: u16 le][type: u8][payload]
//   batch   [sequence: u64 le][count: u32 le][operations]
// If fewer than 7 bytes remain in a block, they are filler.
#pragma once

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace warren::storage::wal {

constexpr std::size_t block_size = 32768;
constexpr std::size_t header_size = 7;
constexpr std::size_t batch_header_size = 12;
enum RecordType : std::uint8_t { full = 1, first = 2, middle = 3, last = 4 };

// The number of a file named NNNNNN.log, or nullopt for any other name.
inline std::optional<std::uint64_t> file_number(std::string_view name) {
  std::uint64_t number = 0;
  const auto [rest, error] = std::from_chars(name.begin(), name.end(), number);
  if (error != std::errc() || std::string_view(rest, name.end()) != ".log") return std::nullopt;
  return number;
}

constexpr std::uint64_t little_endian(const char* data, int bytes) {
  std::uint64_t value = 0;
  for (int i = bytes - 1; i >= 0; --i)
    value = (value << 8) | static_cast<unsigned char>(data[i]);
  return value;
}

constexpr std::uint64_t left_in_block(std::uint64_t offset) {
  return block_size - offset % block_size;
}

// Where the next record starts, if the previous one ends at `offset`.
constexpr std::uint64_t skip_filler(std::uint64_t offset) {
  return left_in_block(offset) < header_size ? offset + left_in_block(offset) : offset;
}

// The file offset of the byte of a batch that comes `bytes` after the one at `offset`.
constexpr std::uint64_t advance(std::uint64_t offset, std::uint64_t bytes) {
  const std::uint64_t left = left_in_block(offset);
  if (bytes < left) return offset + bytes;
  const std::uint64_t headers = 1 + (bytes - left) / (block_size - header_size);
  return offset + bytes + headers * header_size;
}

// The file offset at which `bytes` of a batch end, if they start at `offset`. REQUIRES: bytes > 0.
constexpr std::uint64_t end_of(std::uint64_t offset, std::uint64_t bytes) {
  return advance(offset, bytes - 1) + 1;
}

}  // namespace warren::storage::wal
