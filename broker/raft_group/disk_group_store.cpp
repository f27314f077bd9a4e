#include "broker/raft_group/disk_group_store.h"

#include <utility>

#include "storage/integrity/damage_reports.h"
#include "storage/integrity/state_copy.h"

namespace warren::raft_group {
namespace {

constexpr std::size_t load_bytes = 4u << 20;  // of a snapshot, at once

class DiskSnapshot final : public StoredSnapshot {
 public:
  explicit DiskSnapshot(std::unique_ptr<storage::SnapshotReader> reader)
      : reader_(std::move(reader)) {}

  const raft::SnapshotMeta& meta() const override { return reader_->meta(); }
  Result<std::vector<storage::SnapshotPart>> next_parts(std::size_t max_bytes) override {
    auto parts = reader_->next_parts(max_bytes);
    if (!reader_->error().empty()) return fail(ReplyCode::internal_error, reader_->error());
    return parts;
  }

 private:
  const std::unique_ptr<storage::SnapshotReader> reader_;
};

}  // namespace

DiskGroupStore::DiskGroupStore(storage::Database& database, storage::Committer& committer,
                               storage::ReadPool& pool, storage::Post post,
                               std::function<void(std::uint64_t)> written, std::size_t cache_bytes)
    : database_(database),
      committer_(committer),
      pool_(pool),
      post_(post),
      log_(database, committer, pool, std::move(post), std::move(written), cache_bytes) {}

DiskGroupStore::~DiskGroupStore() = default;

void DiskGroupStore::remove(raft::GroupId group) {
  writers_.erase(group);
  std::erase_if(held_, [&](const auto& held) { return held.first.first == group; });
  log_.remove(group);
}

void DiskGroupStore::read_entries(raft::GroupId group, std::vector<raft::Index> indexes,
                                  EntryReader reader) {
  auto digest = [this, group, reader = std::move(reader)](
                    std::vector<storage::ReadEntry> reads) -> std::function<void()> {
    std::vector<storage::Damage> damaged;
    std::erase_if(reads, [&](const storage::ReadEntry& read) {
      if (read.entry && read.error.empty()) return false;
      // Only the repair can tell whether an absent entry is still needed.
      damaged.push_back(
          {group, read.index, read.error.empty() ? storage::missing_entry : read.error});
      return true;
    });
    if (damaged.empty()) return reader(std::move(reads));
    return [this, reader, damaged, deliver = reader(std::move(reads))] {
      for (const storage::Damage& damage : damaged) {
        held_.emplace(std::pair(damage.group, damage.index), reader);
        storage::report_damage(database_, damage);
      }
      deliver();
    };
  };
  log_.read_entries_async(group, std::move(indexes), std::move(digest), storage::EntryData::lent);
}

void DiskGroupStore::repair_entry(raft::GroupId group, raft::Index index,
                                  const EntryReader& reader) {
  held_.emplace(std::pair(group, index), reader);
  storage::report_damage(database_, {group, index, storage::undecodable_entry});
}

void DiskGroupStore::run_in_background(raft::GroupId, BackgroundJob job) {
  pool_.submit_background(
      [post = post_, job = std::move(job)](storage::Database&) { post(job()); });
}

std::optional<StagedEntries> DiskGroupStore::staged(raft::GroupId group) const {
  return log_.staged(group).transform([](const storage::Staged& one) {
    return StagedEntries{one.through, one.cluster_id, one.bytes};
  });
}

void DiskGroupStore::release_reads(raft::GroupId group, const storage::ReadEntry& read) {
  while (auto held = held_.extract({group, read.index}))
    held.mapped()({read})();
}

void DiskGroupStore::warn_held_reads(const storage::Damage& damage) {
  const storage::ReadEntry read{damage.index, std::nullopt, damage.text};
  const auto [first, end] = held_.equal_range({damage.group, damage.index});
  for (auto held = first; held != end; ++held)
    held->second({read})();
}

void DiskGroupStore::keep_time(raft::GroupId group, const KeptTime& time) {
  log_.set_clock(group, {time.boot_id, time.at.count(), time.stamp.value});
}

std::optional<KeptTime> DiskGroupStore::kept_time(raft::GroupId group) const {
  const auto& clock = log_.clock(group);
  if (!clock) return std::nullopt;
  return KeptTime{clock->boot_id, BootTime(clock->boot_time_ns), Stamp(clock->stamp_ms)};
}

void DiskGroupStore::delete_entries(raft::GroupId group, const std::vector<EntryRange>& ranges) {
  std::vector<storage::IndexRange> converted;
  converted.reserve(ranges.size());
  for (const EntryRange& range : ranges)
    converted.push_back({range.first, range.last});
  log_.delete_entries(group, converted);
}

void DiskGroupStore::write_snapshot(raft::GroupId group, const raft::SnapshotMeta& meta,
                                    std::vector<StatePart> parts, std::function<void()> done) {
  auto& writer = writers_[group];
  writer = std::make_unique<storage::SnapshotWriter>(database_, committer_, post_, group);
  for (StatePart& part : parts) {
    if (part.octets)
      writer->put(part.key, std::move(*part.octets));
    else
      writer->erase(part.key);
  }
  writer->commit(meta, [this, group, done = std::move(done)] {
    writers_.erase(group);
    done();
  });
}

// One group at a time, to bound the memory and the time of a turn.
bool DiskGroupStore::take_rewrite_request(raft::GroupId group) {
  return writers_.empty() && storage::StateCopy::of(database_).take_rewrite_request(group);
}

PartReader DiskGroupStore::part_reader(raft::GroupId group) {
  return [&database = database_, group, spare = spare_parts_](const std::string& key) {
    auto part = storage::read_snapshot_part(database, group, key);
    if (!part && spare) part = spare(group, key);
    return part;
  };
}

std::unique_ptr<StoredSnapshot> DiskGroupStore::open_snapshot(raft::GroupId group) {
  auto reader = storage::SnapshotReader::open(database_, group);
  return reader ? std::make_unique<DiskSnapshot>(std::move(reader)) : nullptr;
}

Result<void> DiskGroupStore::load_snapshot(
    raft::GroupId group,
    const std::function<Result<void>(const std::string&, const std::string&)>& visit) {
  const auto reader = open_snapshot(group);
  if (!reader) return fail(ReplyCode::internal_error, "the group has no snapshot");
  for (;;) {
    const auto parts = reader->next_parts(load_bytes);
    if (!parts) return std::unexpected(parts.error());
    if (parts->empty()) return {};
    for (const storage::SnapshotPart& part : *parts)
      if (auto done = visit(part.key, part.octets); !done) return done;
  }
}

}  // namespace warren::raft_group
