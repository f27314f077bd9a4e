// Estimates the memory that RocksDB needs for the files of a store. Any thread but a reactor,
// because it takes RocksDB's mutex.
#pragma once

#include <cstdint>

#include "storage/database.h"

namespace warren::storage {

// The metadata of all blob files, and the indexes of the open tables. It does not visit the blob
// files, and does not include caches or memtables.
std::uint64_t file_memory_bytes(const Database& database);

}  // namespace warren::storage
