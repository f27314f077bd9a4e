#include "storage/closed_store.h"

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <rocksdb/iterator.h>
#include <rocksdb/options.h>
#include <rocksdb/slice.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "raft/configuration.h"
#include "raft/types.h"
#include "storage/keys.h"
#include "storage/linked_blobs/linking_file_system.h"
#include "storage/store_marker.h"

namespace warren::storage {

namespace {

std::optional<raft::Configuration> latest_configuration(rocksdb::DB& db,
                                                        rocksdb::ColumnFamilyHandle& log,
                                                        rocksdb::ColumnFamilyHandle& state,
                                                        raft::GroupId group) {
  std::optional<raft::Configuration> latest;
  raft::Index covered;
  if (std::string record; db.Get({}, &state, state_key(StateTag::snapshot, group), &record).ok())
    if (auto snapshot = decode_snapshot(record)) {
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
    if (entry && entry->kind == raft::EntryKind::configuration)
      latest = raft::decode_configuration(data);
  }
  return latest;
}

}  // namespace

std::optional<unsigned> peek_store_version(const std::string& directory) {
  const auto marker = read_store_marker(*rocksdb::Env::Default(), directory).value_or(std::nullopt);
  return marker && marker->ready ? std::optional(marker->version) : std::nullopt;
}

std::optional<raft::Configuration> peek_configuration(const std::string& directory,
                                                      raft::GroupId group) {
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
  if (!rocksdb::DB::OpenForReadOnly(options, directory, families, &handles, &opened).ok())
    return std::nullopt;
  const std::unique_ptr<rocksdb::DB> db(opened);
  auto configuration = latest_configuration(*db, *handles[1], *handles[2], group);
  for (rocksdb::ColumnFamilyHandle* handle : handles)
    db->DestroyColumnFamilyHandle(handle).PermitUncheckedError();
  return configuration;
}

}  // namespace warren::storage
