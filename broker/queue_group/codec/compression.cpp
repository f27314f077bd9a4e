#include "broker/queue_group/codec/compression.h"

#include <lz4.h>

#include <cstdint>

#include "broker/base/check.h"
#include "broker/base/codec.h"

namespace warren::queue_group {
namespace {

constexpr std::size_t block_header_bytes = 8;
constexpr std::size_t max_lz4_bytes = LZ4_MAX_INPUT_SIZE;
constexpr std::size_t max_lz4_ratio = 255;  // a limit of the format

void append_size(std::string& out, std::size_t size) {
  for (int shift = 24; shift >= 0; shift -= 8)
    out.push_back(static_cast<char>(size >> shift));
}

// Returns false unless the blocks fill `out` exactly.
bool decompress_blocks(std::string_view blocks, std::span<char> out) {
  ByteReader in(blocks);
  while (!in.at_end()) {
    const std::size_t size = in.u32_be();
    const std::string_view stored = in.raw(in.u32_be());
    if (!in.ok() || size > out.size() || stored.size() > size) return false;
    if (stored.size() == size)
      stored.copy(out.data(), size);
    else if (size > max_lz4_bytes ||
             LZ4_decompress_safe(stored.data(), out.data(), static_cast<int>(stored.size()),
                                 static_cast<int>(size)) != static_cast<int>(size))
      return false;
    out = out.subspan(size);
  }
  return out.empty();
}

}  // namespace

std::optional<std::string> compress(std::string_view plain) {
  constexpr std::size_t header_bytes = raft::compressed_prefix_bytes + block_header_bytes;
  const std::size_t limit = plain.size() / 8 * 7;
  if (limit <= header_bytes || plain.size() > max_lz4_bytes) return std::nullopt;
  std::string out;
  out.resize_and_overwrite(limit, [&](char* bytes, std::size_t) {
    const int stored =
        LZ4_compress_default(plain.data(), bytes + header_bytes, static_cast<int>(plain.size()),
                             static_cast<int>(limit - header_bytes));
    return stored > 0 ? header_bytes + static_cast<std::size_t>(stored) : 0;
  });
  if (out.empty()) return std::nullopt;
  std::string header(1, raft::compressed_marker);
  for (const std::size_t size : {plain.size(), plain.size(), out.size() - header_bytes})
    append_size(header, size);
  header.copy(out.data(), header_bytes);
  return out;
}

std::optional<std::string> decompress(std::string_view compressed) {
  const std::size_t size = raft::uncompressed_size(compressed);
  if (!raft::is_compressed(compressed) || size > compressed.size() * max_lz4_ratio)
    return std::nullopt;
  const std::string_view blocks = compressed.substr(raft::compressed_prefix_bytes);
  std::string out;
  out.resize_and_overwrite(size, [&](char* bytes, std::size_t) {
    return decompress_blocks(blocks, {bytes, size}) ? size : 0;
  });
  if (out.empty()) return std::nullopt;
  return out;
}

std::string join_compressed(std::span<const std::string_view> pieces) {
  std::size_t size = 0;
  std::size_t capacity = raft::compressed_prefix_bytes;
  for (const std::string_view piece : pieces) {
    size += raft::uncompressed_size(piece);
    capacity += block_header_bytes + piece.size();
  }
  CHECK(size <= UINT32_MAX, "{} bytes", size);
  std::string out(1, raft::compressed_marker);
  out.reserve(capacity);
  append_size(out, size);
  for (std::string_view piece : pieces) {
    if (raft::is_compressed(piece)) {
      piece.remove_prefix(raft::compressed_prefix_bytes);
    } else {
      append_size(out, piece.size());
      append_size(out, piece.size());
    }
    out.append(piece);
  }
  return out;
}

}  // namespace warren::queue_group
