// The small files beside RocksDB's own in a store's directory: what makes it ours, and what must be
// remembered while it is being repaired. Each is written whole, synced, and renamed into place.
// Any thread, one at a time.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "storage/database.h"

namespace warren::storage {

// What a program must be able to read to be given the store: 1 is the first release's.
constexpr unsigned newest_store_version = 6;

// "warren-store": one line, "warren-store <version> <creating|ready> <disk id, hex> <crc32c, hex>".
struct StoreMarker {
  bool ready = false;  // false: nothing was ever promised from here
  std::uint64_t disk_id = 0;
  unsigned version = 1;
};

// Nothing: there is none.
std::expected<std::optional<StoreMarker>, OpenError> read_store_marker(rocksdb::Env& env,
                                                                       const std::string& dir);
std::expected<void, OpenError> write_store_marker(rocksdb::Env& env, const std::string& dir,
                                                  const StoreMarker& marker);

// "warren-programs": for how long programs that read `version` have had the store, with no older
// one in between: one line, "warren-programs <version> <seconds> <manifest> <crc32c, hex>". An
// older program does not know the file, but RocksDB begins another manifest at each opening.
struct ProgramAge {
  unsigned version = 1;
  std::uint64_t seconds = 0;
  std::string manifest;
};
// Nothing: there is none, or none that can be read.
std::optional<ProgramAge> read_program_age(rocksdb::Env& env, const std::string& dir);
std::expected<void, OpenError> write_program_age(rocksdb::Env& env, const std::string& dir,
                                                 const ProgramAge& age);
// The name of RocksDB's newest; empty: there is none.
std::string current_manifest(rocksdb::Env& env, const std::string& dir);

// "warren-torn-tail": a tail is being cut; the groups do not know it yet.
bool has_torn_note(rocksdb::Env& env, const std::string& dir);
std::expected<void, OpenError> write_torn_note(rocksdb::Env& env, const std::string& dir,
                                               const std::string& text);
std::expected<void, OpenError> remove_torn_note(rocksdb::Env& env, const std::string& dir);

// Any file of RocksDB's: there is, or was, a store here.
bool has_rocksdb_files(rocksdb::Env& env, const std::string& dir);

}  // namespace warren::storage
