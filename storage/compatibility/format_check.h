// Checks that the loaded RocksDB behaves as Warren's own readers of its files expect. Each check
// creates a small sample store. Any thread. Decision 0032.
//
// REQUIRES: `options` create a missing store, and `options.env` is empty and in memory, so that a
// check works on a full disk and leaves nothing behind.
#pragma once

#include <rocksdb/options.h>

#include <expected>
#include <string>

namespace warren::storage {

// check_wal must understand the log, or it would take intact writes for a torn tail and cut them.
std::expected<void, std::string> check_wal_format(const rocksdb::DBOptions& options);

// RocksDB must read blob files only in the ways that LinkingFileSystem translates, or it would
// report linked ones as damaged. This does not depend on RocksDB's format of a blob file.
std::expected<void, std::string> check_linked_blob_reads(rocksdb::DBOptions options);

}  // namespace warren::storage
