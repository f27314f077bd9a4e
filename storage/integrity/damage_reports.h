// Reports of damage found while the store is open: a record or table that cannot be read. The code
// that finds it reports it here and continues, and the node repairs it
// (broker/cluster/repair/entry_repair.h). The reports of a database are owned by its options. Any
// thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "raft/types.h"
#include "storage/database.h"

namespace rocksdb {
class EventListener;
}

namespace warren::storage {

struct Damage {
  raft::GroupId group;
  raft::Index index;  // 0: the damage is not in one known entry, and `group` is meaningless
  std::string text;   // RocksDB's error, and the file name if it is known
};

// The text for an entry that its group's state names, but that the store does not have.
inline constexpr char missing_entry[] = "the entry is missing in the store";
// The text for such an entry whose messages cannot be decoded.
inline constexpr char undecodable_entry[] = "its checksum is valid, but it cannot be decoded";

// Returns the first table or blob file that an error mentions, such as "000012.sst", or an empty
// string.
std::string file_named_in(std::string_view error);

// For the database's options. It also keeps a compaction that cannot read its input from making the
// database refuse all writes.
std::shared_ptr<rocksdb::EventListener> make_damage_listener();

// `watcher` is called on the reporting thread, and must not call these functions. Null removes the
// watcher.
void watch_damage(const Database& database, std::function<void(const Damage&)> watcher);
void report_damage(const Database& database, const Damage& damage);

// Since the store was opened.
struct DamageCounts {
  std::atomic<std::uint64_t> scrubbed_bytes = 0;
  std::atomic<std::uint64_t> damaged_files = 0;  // distinct files named in reports
  std::atomic<std::uint64_t> repaired_entries = 0;
};
DamageCounts& damage_counts(const Database& database);  // lives as long as the database

}  // namespace warren::storage
