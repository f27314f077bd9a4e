#include <rocksdb/db.h>
#include <rocksdb/snapshot.h>

#include <chrono>
#include <optional>
#include <thread>
#include <utility>

#include "storage/disk/record_filter.h"
#include "storage/integrity/checked_scan.h"
#include "storage/integrity/state_copy.h"
#include "storage/keys.h"
#include "storage/log_records.h"
#include "storage/snapshot_store.h"

namespace warren::storage {

namespace {
constexpr int snapshot_open_attempts = 100;  // a millisecond apart
// After so many absent entries in a row, one seek is cheaper than looking for each.
constexpr std::uint64_t lookups_per_seek = 64;
constexpr int most_reports_at_once = 256;
}  // namespace

struct SnapshotReader::Impl {
  Database& database;
  const raft::GroupId group;
  RecordFilter* const filter = RecordFilter::of(database);
  std::optional<rocksdb::ManagedSnapshot> pinned;
  rocksdb::ReadOptions options;
  SnapshotRecord record;
  std::string member;
  std::vector<InstalledRange> installed;
  StateCopy::Records parts;  // of the part index
  std::size_t next_part = 0;
  IndexRuns wanted{{raft::Index(1), highest_index}}, absent;
  raft::Index damaged;
  std::string error;

  Impl(Database& database, raft::GroupId group) : database(database), group(group) {
    options.fill_cache = false;
    if (filter != nullptr) filter->begin_transfer();
  }
  ~Impl() {
    if (filter != nullptr) filter->end_transfer();
  }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  // What is pinned keeps the files of all groups, so only the parts are pinned.
  void pin() { options.snapshot = pinned.emplace(&database.db()).snapshot(); }
  void unpin() {
    options.snapshot = nullptr;
    pinned.reset();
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
      installed = decode_installed(copy.get(state_key(StateTag::installed, group)).value_or(""))
                      .value_or(std::vector<InstalledRange>());
      member = copy.get(state_key(StateTag::member, group)).value_or("");
      parts = copy.with_prefix(part_index_key(group, record.generation, ""));
      pin();
      if (state(StateTag::snapshot) == copied) return true;
      // A newer snapshot has just been written. The group's own reactor never sees this.
      if (error.empty()) std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    return false;
  }
  // A replica that was given up or replaced lacks entries that nobody has settled.
  bool is_same_replica() {
    const auto now = decode_snapshot(state(StateTag::snapshot));
    return now && now->generation == record.generation && state(StateTag::member) == member;
  }
  void begin_entries() {
    parts.clear();
    unpin();
    if (std::exchange(damaged, {}) != raft::Index()) error.clear();
  }
  // Call it after reading: what was read before a replacement is valid.
  bool check_replica() {
    if (is_same_replica()) return true;
    damaged = {};
    fail("its replica", error.empty() ? "replaced meanwhile" : error);
    return false;
  }
  std::optional<raft::Index> wanted_above(raft::Index index) const {
    const auto next = first_above(wanted, index);
    return next && *next <= record.meta.index ? next : std::nullopt;
  }
  ReadEntry read(raft::Index index) const {
    return read_record(database, {group, index, generation_of(installed, index)});
  }
  void fail_on_entry(ReadEntry unreadable);
  raft::Index end_of_gap(raft::Index absent_index) const;
  std::vector<raft::Entry> read_entries(raft::Index after, std::size_t max_bytes);
};

// A damaged block or file hides many entries in a row, which can be repaired at the same time.
void SnapshotReader::Impl::fail_on_entry(ReadEntry unreadable) {
  damaged = unreadable.index;
  fail("entry " + std::to_string(damaged.value), unreadable.error);
  for (int count = 0; count < most_reports_at_once && !unreadable.error.empty(); ++count) {
    report_damage(database, {group, unreadable.index, unreadable.error});
    const auto next = wanted_above(unreadable.index);
    if (!next) return;
    unreadable = read(*next);
  }
}

// The highest index up to which the store certainly has no further entry.
raft::Index SnapshotReader::Impl::end_of_gap(raft::Index absent_index) const {
  const RecordRange rest(database, group, absent_index.next(), record.meta.index.next(),
                         with_deleted_ranges());
  if (rest.failed()) return absent_index;
  if (!rest.valid()) return record.meta.index;
  const auto key = parse_log_key(rest.key());
  return key ? key->index.previous() : absent_index;
}

// Each entry is looked up, so damage cannot be skipped (checked_scan.h), and a repaired entry is
// readable although its damaged table remains.
std::vector<raft::Entry> SnapshotReader::Impl::read_entries(raft::Index after,
                                                            std::size_t max_bytes) {
  std::vector<raft::Entry> out;
  std::size_t bytes = 0;
  std::uint64_t misses = 0;
  while (out.empty() || bytes < max_bytes) {
    const auto index = wanted_above(after);
    if (!index) break;
    ReadEntry found = read(*index);
    if (!found.error.empty()) {
      fail_on_entry(std::move(found));
      break;
    }
    after = *index;
    if (found.entry) {
      misses = 0;
      bytes += found.entry->bytes().size() + 16;
      out.push_back(*std::move(found.entry));
      continue;
    }
    if (++misses % lookups_per_seek == 0) after = end_of_gap(*index);
    add_run(absent, {*index, after});
  }
  return out;
}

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

void SnapshotReader::select_entries(IndexRuns wanted) {
  impl_->wanted = std::move(wanted);
}

std::vector<raft::Entry> SnapshotReader::next_entries(raft::Index after, std::size_t max_bytes) {
  impl_->begin_entries();
  if (!impl_->error.empty()) return {};
  std::vector<raft::Entry> entries = impl_->read_entries(after, max_bytes);
  if (!impl_->check_replica()) return {};
  return entries;
}

const IndexRuns& SnapshotReader::absent_entries() const {
  return impl_->absent;
}

raft::Index SnapshotReader::damaged_entry() const {
  return impl_->damaged;
}

std::optional<raft::Entry> SnapshotReader::entry(raft::Index index) {
  impl_->begin_entries();
  ReadEntry found = impl_->read(index);
  if (!found.error.empty()) impl_->fail_on_entry(found);
  if (!impl_->check_replica()) return std::nullopt;
  return std::move(found.entry);
}

std::uint64_t SnapshotReader::retained_bytes(std::span<const raft::GroupId> groups) const {
  return impl_->filter != nullptr ? impl_->filter->retained(groups) : 0;
}

}  // namespace warren::storage
