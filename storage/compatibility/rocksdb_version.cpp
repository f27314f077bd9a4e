#include "storage/compatibility/rocksdb_version.h"

#include <rocksdb/version.h>

#include <algorithm>
#include <array>

namespace warren::storage {

namespace {

// Debian 12's, and that of deploy/package/environment.txt.
constexpr std::array<std::string_view, 2> tested_rocksdb_versions{"7.8", "9.10"};

std::string loaded_rocksdb() {
  return rocksdb::GetRocksVersionAsString(/*with_patch=*/false);
}

std::string compiled_rocksdb() {
  return std::to_string(ROCKSDB_MAJOR) + '.' + std::to_string(ROCKSDB_MINOR);
}

}  // namespace

bool is_tested_rocksdb(std::string_view loaded, std::string_view compiled) {
  return loaded == compiled && std::ranges::count(tested_rocksdb_versions, loaded) != 0;
}

bool is_tested_rocksdb() {
  return is_tested_rocksdb(loaded_rocksdb(), compiled_rocksdb());
}

std::string describe_rocksdb() {
  const std::string loaded = loaded_rocksdb(), compiled = compiled_rocksdb();
  return "RocksDB " + loaded + (loaded == compiled ? "" : " (compiled for " + compiled + ")");
}

std::string untested_rocksdb_warning() {
  std::string tested;
  for (const std::string_view version : tested_rocksdb_versions)
    tested.append(tested.empty() ? "" : " or ").append(version);
  return describe_rocksdb() +
         " is not tested with Warren, so linked blob files, log padding and the faster checksum "
         "are off. Existing data stays readable. For full speed, use Warren's packages or image, "
         "or build with RocksDB " +
         tested;
}

}  // namespace warren::storage
