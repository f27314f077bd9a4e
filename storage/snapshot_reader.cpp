#include <rocksdb/db.h>
#include <rocksdb/snapshot.h>

#include <chrono>
#include <optional>
#include <thread>
#include <utility>

#include "storage/integrity/damage_reports.h"
#include "storage/integrity/state_copy.h"
#include "storage/keys.h"
#include "storage/snapshot_store.h"

namespace warren::storage {

namespace {
constexpr int snapshot_open_attempts = 100;  // a millisecond apart
}  // namespace

struct SnapshotReader::Impl {
  Database& database;
  const raft::GroupId group;
  std::optional<rocksdb::ManagedSnapshot> pinned;
  rocksdb::ReadOptions options;
  SnapshotRecord record;
  StateCopy::Records parts;  // of the part index
  std::size_t next_part = 0;
  std::string error;

  Impl(Database& database, raft::GroupId group) : database(database), group(group) {
    options.fill_cache = false;
  }

  // Empty: there is none, or `error` is set.
  std::string state(StateTag tag) {
    std::string octets;
    const auto status =
        database.db().Get(options, database.state(), state_key(tag, group), &octets);
    if (status.ok()) return octets;
    if (!status.IsNotFound()) fail_on_table("its records", status);
    return {};
  }
  void fail(const std::string& what, const std::string& why) {
    error = "group " + std::to_string(group.value) + ", " + what + ": " + why;
  }
  void fail_on_table(const std::string& what, const rocksdb::Status& status) {
    report_damage(database, {{}, {}, status.ToString()});
    fail(what, status.ToString());
  }
  // False: no snapshot, or unreadable. The list of parts comes from memory: an iterator reads old
  // tables too, so damage there would make a snapshot unreadable that was just installed.
  bool find() {
    const StateCopy& copy = StateCopy::of(database);
    for (int attempt = 0; attempt < snapshot_open_attempts && error.empty(); ++attempt) {
      const std::string copied = copy.get(state_key(StateTag::snapshot, group)).value_or("");
      auto found = decode_snapshot(copied);
      if (!found) return false;
      record = *std::move(found);
      parts = copy.with_prefix(part_index_key(group, record.generation, ""));
      options.snapshot = pinned.emplace(&database.db()).snapshot();
      if (state(StateTag::snapshot) == copied) return true;
      // A newer snapshot has just been written. The group's own reactor never sees this.
      if (error.empty()) std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    return false;
  }
};

SnapshotReader::SnapshotReader() = default;
SnapshotReader::~SnapshotReader() = default;

std::unique_ptr<SnapshotReader> SnapshotReader::open(Database& database, raft::GroupId group) {
  auto impl = std::make_unique<Impl>(database, group);
  if (!impl->find()) return nullptr;
  auto reader = std::unique_ptr<SnapshotReader>(new SnapshotReader);
  reader->impl_ = std::move(impl);
  return reader;
}

const raft::SnapshotMeta& SnapshotReader::meta() const {
  return impl_->record.meta;
}

const std::string& SnapshotReader::error() const {
  return impl_->error;
}

std::vector<SnapshotPart> SnapshotReader::next_parts(std::size_t max_bytes) {
  std::vector<SnapshotPart> out;
  std::size_t bytes = 0;
  for (; impl_->next_part < impl_->parts.size(); ++impl_->next_part) {
    if (!out.empty() && bytes >= max_bytes) return out;
    const auto& [key, indexed] = impl_->parts[impl_->next_part];
    const std::uint64_t number = Decoder(indexed).u64();
    SnapshotPart part{key, {}};
    const auto status =
        impl_->database.db().Get(impl_->options, impl_->database.state(),
                                 part_data_key(impl_->group, number, key), &part.octets);
    if (!status.ok()) {
      impl_->fail_on_table("a part of its snapshot", status);
      return {};
    }
    bytes += part.key.size() + part.octets.size();
    out.push_back(std::move(part));
  }
  return out;
}

}  // namespace warren::storage
