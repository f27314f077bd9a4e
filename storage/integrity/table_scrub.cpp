#include "storage/integrity/table_scrub.h"

#include <rocksdb/convenience.h>
#include <rocksdb/db.h>

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <vector>

#include "storage/integrity/damage_reports.h"

namespace warren::storage {

namespace {

std::map<std::uint64_t, std::string> live_table_paths(const Database& database) {
  std::vector<rocksdb::LiveFileMetaData> tables;
  database.db().GetLiveFilesMetaData(&tables);
  std::map<std::uint64_t, std::string> paths;
  for (const rocksdb::LiveFileMetaData& table : tables)
    paths.emplace(table.file_number, database.directory() + table.name);
  return paths;
}

// Other errors, such as a lack of descriptors, say nothing about the file.
bool shows_damage(const rocksdb::Status& status) {
  return status.IsCorruption() || status.IsPathNotFound() ||
         status.ToString().contains(std::generic_category().message(EIO));
}

}  // namespace

std::optional<std::uint64_t> TableScrub::verify_next(Database& database) {
  if (!paths_) paths_ = live_table_paths(database);
  const auto next = paths_->upper_bound(verified_);
  if (next == paths_->end()) {
    *this = {};
    return std::nullopt;
  }
  const auto& [number, path] = *next;
  verified_ = number;
  // The tables of all column families have the same format, so any family's options will do.
  const rocksdb::Status status =
      rocksdb::VerifySstFileChecksum(database.db().GetOptions(database.state()), {}, path);
  // A compaction may have deleted it since the pass began.
  if (shows_damage(status) && live_table_paths(database).contains(number))
    report_damage(database, {{}, {}, path + ": " + status.ToString()});
  std::error_code missing;
  const std::uint64_t bytes = std::filesystem::file_size(path, missing);
  if (missing) return 0;
  damage_counts(database).scrubbed_bytes += bytes;
  return bytes;
}

}  // namespace warren::storage
