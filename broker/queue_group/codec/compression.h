// The compressed form of a batch or an entry (feature level 3, decision 0024). Numbers are u32,
// big-endian.
//
//   [0xff][uncompressed size] block...
//   block: [uncompressed size][stored size][bytes]
//
// A block's bytes are in LZ4's block format, or are not compressed if its two sizes are equal.
// Blocks are independent, so an entry takes over those of its batches. Pure: any thread.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "raft/types.h"

namespace warren::queue_group {

// Returns nullopt unless compression saves at least an eighth.
std::optional<std::string> compress(std::string_view plain);
// Returns nullopt if the input is malformed, or is not compressed.
std::optional<std::string> decompress(std::string_view compressed);

// Returns the compressed form of the pieces' concatenation. Each piece is copied as it is, whether
// it is compressed or not. REQUIRES: less than 4 GiB when uncompressed.
std::string join_compressed(std::span<const std::string_view> pieces);

}  // namespace warren::queue_group
