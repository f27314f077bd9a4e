// Scans that cannot skip damage. Private to this library; any thread.
//
// Before 8.5.2, an iterator of RocksDB loses a read error that occurs while it moves to the next
// table or over a deleted range (pull requests 11782 and 11786). It then continues without the rest
// of that level, so it omits keys or returns replaced values, and ends with the status OK. Only the
// code for range deletions has this fault: Get(), compactions and an iterator that ignores range
// deletions report every error.
#pragma once

#include <rocksdb/db.h>

#include <functional>
#include <string>
#include <string_view>

namespace warren::storage {

// For an iterator that reports every error. It returns the newest value of every key that exists,
// but may also return keys of deleted ranges.
rocksdb::ReadOptions with_deleted_ranges();

// Visits exactly the records from `first` up to, not including, `end`, or fails. It reads each of
// them twice. REQUIRES: nothing writes to that range meanwhile.
rocksdb::Status scan_checked(
    rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family, const std::string& first,
    const std::string& end,
    const std::function<void(std::string_view key, std::string_view value)>& visit);

}  // namespace warren::storage
