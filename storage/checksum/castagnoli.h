// CRC-32C (Castagnoli), with the processor's instruction on x86. It is a library of its own, so
// that programs without RocksDB can use it. Pure: any thread.
#pragma once

#include <cstddef>
#include <cstdint>

namespace warren::storage {

// The CRC of the bytes that `crc` was computed over, followed by `data`. Begin with 0.
std::uint32_t castagnoli_extend(std::uint32_t crc, const char* data, std::size_t size);

}  // namespace warren::storage
