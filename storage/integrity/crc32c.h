// CRC-32C (Castagnoli), as RocksDB's log uses it. Pure: any thread.
//
// On x86 its source also defines rocksdb::crc32c::Extend: Debian's library computes it by table
// and calls it through the dynamic linker, so that ours, which uses the processor's instruction,
// takes its place in every program that links this folder. Worth 16 % of throughput end to end.
// With a version of RocksDB that is not tested, it only calls the library's own (decision 0032).
#pragma once

#include <cstddef>
#include <cstdint>

namespace warren::storage {

// Of what `crc` was computed over, followed by `data`. 0 for nothing yet.
std::uint32_t crc32c_extend(std::uint32_t crc, const char* data, std::size_t size);

// As stored: a CRC over data that contains CRCs is weak, so RocksDB rotates it and adds a constant.
constexpr std::uint32_t crc32c_mask(std::uint32_t crc) {
  return ((crc >> 15) | (crc << 17)) + 0xa282ead8u;
}

}  // namespace warren::storage
