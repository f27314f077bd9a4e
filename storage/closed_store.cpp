#include "storage/closed_store.h"

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <rocksdb/iterator.h>
#include <rocksdb/options.h>
#include <rocksdb/slice.h>
#include <rocksdb/status.h>

#include <expected>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "raft/configuration.h"
#include "raft/types.h"
#include "storage/keys.h"
#include "storage/linked_blobs/linking_file_system.h"
#include "storage/store_marker.h"

namespace warren::storage {

namespace {

std::expected<std::optional<raft::Configuration>, std::string> latest_configuration(
    rocksdb::DB& db, rocksdb::ColumnFamilyHandle& log, rocksdb::ColumnFamilyHandle& state,
    raft::GroupId group) {
  std::optional<raft::Configuration> latest;
  raft::Index covered;
  std::string record;
  const rocksdb::Status found = db.Get({}, &state, state_key(StateTag::snapshot, group), &record);
  if (!found.IsNotFound()) {
    if (!found.ok()) return std::unexpected(found.ToString());
    auto snapshot = decode_snapshot(record);
    if (!snapshot) return std::unexpected("a snapshot's record is damaged");
    covered = snapshot->meta.index;
    latest = std::move(snapshot->meta.configuration);
  }
  const std::string end = log_key(group.next(), raft::Index(), 0);
  const rocksdb::Slice bound = end;
  rocksdb::ReadOptions options;
  options.iterate_upper_bound = &bound;
  const std::unique_ptr<rocksdb::Iterator> records(db.NewIterator(options, &log));
  for (records->Seek(log_key(group, covered.next(), 0)); records->Valid(); records->Next()) {
    std::string_view data = records->value().ToStringView();
    const auto entry = parse_log_record_head(raft::Index(), data);
    if (!entry || entry->kind != raft::EntryKind::configuration) continue;
    latest = raft::decode_configuration(data);
    if (!latest) return std::unexpected("a log entry is damaged");
  }
  if (!records->status().ok()) return std::unexpected(records->status().ToString());
  return latest;
}

}  // namespace

std::expected<std::optional<unsigned>, std::string> peek_store_version(
    const std::string& directory) {
  // RocksDB reports a file in an inaccessible directory as missing.
  std::error_code error;
  (void)std::filesystem::exists(directory + "/CURRENT", error);
  if (error) return std::unexpected(error.message());
  rocksdb::Env& env = *rocksdb::Env::Default();
  const auto marker = read_store_marker(env, directory);
  if (!marker) return std::unexpected(marker.error().text);
  if (!*marker && has_rocksdb_files(env, directory))
    return std::unexpected("the store's marker file is missing");
  return *marker && (*marker)->ready ? std::optional((*marker)->version) : std::nullopt;
}

std::expected<std::optional<raft::Configuration>, std::string> peek_configuration(
    const std::string& directory, raft::GroupId group) {
  const std::unique_ptr<rocksdb::Env> env =
      rocksdb::NewCompositeEnv(std::make_shared<LinkingFileSystem>(
          rocksdb::FileSystem::Default(), LinkingFileSystem::Writes::unchanged));
  rocksdb::DBOptions options;
  options.env = env.get();
  options.max_open_files = 64;
  // Otherwise RocksDB tries to remove the logs from the manifest, and fails an assertion.
  options.track_and_verify_wals_in_manifest = true;
  // The log may end in padding or in a torn write, which only Database::open may cut.
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kSkipAnyCorruptedRecords;
  const std::vector<rocksdb::ColumnFamilyDescriptor> families{
      {rocksdb::kDefaultColumnFamilyName, {}}, {"log", {}}, {"state", {}}};
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  rocksdb::DB* opened = nullptr;
  const auto status = rocksdb::DB::OpenForReadOnly(options, directory, families, &handles, &opened);
  if (!status.ok()) return std::unexpected(status.ToString());
  const std::unique_ptr<rocksdb::DB> db(opened);
  auto configuration = latest_configuration(*db, *handles[1], *handles[2], group);
  for (rocksdb::ColumnFamilyHandle* handle : handles)
    db->DestroyColumnFamilyHandle(handle).PermitUncheckedError();
  return configuration;
}

}  // namespace warren::storage
