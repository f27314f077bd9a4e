#include "tests/simulation/sim_store.h"

#include <algorithm>

#include "tests/simulation/archive/trimmed_entry.h"

namespace warren::simulation {
namespace {

constexpr std::uint64_t cached_entries = 8, entries_read_ahead = 16;

void apply_write(GroupDisk& disk, const raft::GroupWrite& write) {
  if (write.hard_state) disk.hard_state = *write.hard_state;
  if (write.entries.empty()) return;
  disk.staged.reset();
  disk.entries.erase(disk.entries.lower_bound(write.entries.front().index), disk.entries.end());
  for (const raft::Entry& entry : write.entries)
    disk.entries[entry.index] = entry;
}

class CopiedSnapshot final : public raft_group::StoredSnapshot {
 public:
  explicit CopiedSnapshot(const GroupDisk& disk) : meta_(*disk.snapshot), parts_(disk.parts) {}

  const raft::SnapshotMeta& meta() const override { return meta_; }
  Result<std::vector<storage::SnapshotPart>> next_parts(std::size_t max_bytes) override {
    std::vector<storage::SnapshotPart> parts;
    for (std::size_t bytes = 0; !parts_.empty() && (parts.empty() || bytes < max_bytes);) {
      auto part = parts_.extract(parts_.begin());
      bytes += part.key().size() + part.mapped().size();
      parts.push_back({std::move(part.key()), std::move(part.mapped())});
    }
    return parts;
  }

 private:
  const raft::SnapshotMeta meta_;
  std::map<std::string, std::string> parts_;
};

}  // namespace

void SimStore::enqueue(std::function<void(Disk&)> apply, std::function<void()> done,
                       bool snapshot) {
  apply(visible_);
  queue_.push_back({std::move(apply), std::move(done), snapshot});
  want_sync();
}

void SimStore::sync_one() {
  if (queue_.empty()) return;
  Operation operation = std::move(queue_.front());
  queue_.pop_front();
  operation.apply(durable_);
  ++synced_;
  if (operation.done) operation.done();
  if (!queue_.empty() && queue_.front().snapshot) on_before_snapshot();
}

bool SimStore::crash() {
  bool lost = !queue_.empty();
  queue_.clear();
  held_reads_.clear();
  read_ahead_.clear();
  reopen();
  return lost;
}

void SimStore::reopen() {
  for (auto& [group, replica] : durable_)
    if (replica.staged && (!replica.staged->cluster_id || replica.abstain)) replica.staged.reset();
  visible_ = durable_;
}

void SimStore::put_back(const Disk& copy) {
  durable_ = copy;
  reopen();
}

void SimStore::make_replicas_abstain() {
  for (auto& [group, replica] : durable_)
    replica.abstain = true;
  reopen();
}

std::vector<raft::StoredGroup> SimStore::stored() const {
  std::vector<raft::StoredGroup> all;
  for (const auto& [id, disk] : visible_) {
    raft::StoredGroup stored;
    stored.group = id;
    stored.self = disk.self;
    stored.hard_state = disk.hard_state;
    stored.snapshot = disk.snapshot;
    stored.abstain = disk.abstain;
    stored.first = disk.first;
    stored.last = disk.first.previous();
    if (!disk.entries.empty()) stored.last = std::max(stored.last, disk.entries.rbegin()->first);
    all.push_back(stored);
  }
  return all;
}

void SimStore::create(raft::GroupId group, raft::MemberId self, bool abstain) {
  enqueue([=](Disk& disk) { disk[group] = {.self = self, .abstain = abstain}; }, nullptr);
}

void SimStore::set_abstain(raft::GroupId group) {
  if (!visible_[group].abstain) discard_staged(group);
  enqueue([group](Disk& disk) { disk[group].abstain = true; }, nullptr);
}

void SimStore::clear_abstain(raft::GroupId group) {
  enqueue([group](Disk& disk) { disk[group].abstain = false; }, nullptr);
}

void SimStore::remove(raft::GroupId group) {
  if (on_remove) on_remove(group, visible_.at(group).self);
  enqueue([group](Disk& disk) { disk.erase(group); }, nullptr);
}

void SimStore::keep_time(raft::GroupId group, const raft_group::KeptTime& time) {
  enqueue([group, time](Disk& disk) { disk[group].time = time; }, nullptr);
}

void SimStore::compact(raft::GroupId group, raft::Index first) {
  if (first <= visible_[group].first) return;
  enqueue(
      [group, first, previous = term(group, first.previous()).value()](Disk& disk) {
        disk[group].first = first;
        disk[group].previous = previous;
      },
      nullptr);
}

void SimStore::delete_entries(raft::GroupId group,
                              const std::vector<raft_group::EntryRange>& ranges) {
  const auto& entries = visible_[group].entries;
  for (const auto& range : ranges)
    for (auto at = entries.lower_bound(range.first); at != entries.end() && at->first <= range.last;
         ++at)
      ++deleted_;
  enqueue(
      [group, ranges](Disk& disk) {
        auto& entries = disk[group].entries;
        for (const auto& range : ranges)
          entries.erase(entries.lower_bound(range.first), entries.upper_bound(range.last));
      },
      nullptr);
}

void SimStore::read_entries(raft::GroupId group, std::vector<raft::Index> indexes,
                            raft_group::EntryReader reader) {
  read_later([this, group, indexes = std::move(indexes), reader = std::move(reader)] {
    if (!visible_.contains(group)) return;
    std::vector<storage::ReadEntry> read;
    const auto& entries = visible_[group].entries;
    for (raft::Index index : indexes) {
      auto at = entries.find(index);
      if (at == entries.end()) on_absent(group, index);
      read.push_back({index, at == entries.end() ? std::nullopt : std::optional(at->second)});
    }
    reader(std::move(read))();
  });
}

// Every command below a queue group's log counts as trimmed, and every other entry is lent.
storage::ReadEntry SimStore::scan_entry(raft::GroupId group, raft::Index index) const {
  const auto disk = visible_.find(group);
  if (disk == visible_.end() || !disk->second.entries.contains(index)) return {index};
  raft::Entry entry = disk->second.entries.at(index);
  const auto synced = durable_.find(group);
  if (group.value != catalog_group_id.value && entry.kind == raft::EntryKind::command &&
      synced != durable_.end() && index < synced->second.first)
    entry = trimmed_for(synced->second.snapshot->index, entry);
  if (index.value % 2 == 0 || !entry.data) return {index, entry};
  const auto lender = std::exchange(entry.data, nullptr);
  return {.index = index, .entry = entry, .lender = lender, .lent_data = *lender};
}

void SimStore::scan_entries(raft::GroupId group, const std::vector<raft::Index>& indexes,
                            std::size_t max_bytes, raft_group::EntryReader reader) {
  read_later([this, group, indexes, max_bytes, reader = std::move(reader)] {
    std::vector<storage::ReadEntry> read;
    for (std::size_t bytes = 0; read.size() < indexes.size() && bytes < max_bytes;) {
      const storage::ReadEntry& one = read.emplace_back(scan_entry(group, indexes[read.size()]));
      if (one.entry) bytes += one.entry->bytes().size() + one.lent_data.size();
    }
    reader(std::move(read))();
  });
}

bool SimStore::prefetch(raft::GroupId group, raft::Index first) {
  const GroupDisk& disk = visible_[group];
  if (first < disk.first || !disk.entries.contains(first.next(cached_entries))) return true;
  if (const auto asked = read_ahead_.find({group, first}); asked != read_ahead_.end())
    return asked->second;
  const auto mark = [this, group, first](bool is_read) {
    for (std::uint64_t offset = 0; offset < entries_read_ahead; ++offset)
      read_ahead_[{group, first.next(offset)}] |= is_read;
  };
  mark(false);
  count("old log read ahead");
  read_later([this, group, mark] {
    mark(true);
    on_prefetched(group);
  });
  return false;
}

void SimStore::read_later(std::function<void()> job) {
  if (read_age_)
    held_reads_.emplace_back(std::move(job));
  else
    later(std::move(job));
}

void SimStore::resume_reads() {
  read_age_ = nullptr;
  for (auto& job : std::exchange(held_reads_, {}))
    later(std::move(job));
}

void SimStore::write_snapshot(raft::GroupId group, const raft::SnapshotMeta& meta,
                              std::vector<raft_group::StatePart> parts,
                              std::function<void()> done) {
  enqueue(
      [group, meta, parts = std::move(parts)](Disk& disk) {
        GroupDisk& here = disk[group];
        here.snapshot = meta;
        for (const auto& part : parts) {
          if (part.octets)
            here.parts[part.key] = *part.octets;
          else
            here.parts.erase(part.key);
        }
      },
      [this, done = std::move(done)] { later(done); }, true);
}

Result<void> SimStore::load_snapshot(
    raft::GroupId group,
    const std::function<Result<void>(const std::string&, const std::string&)>& visit) {
  for (const auto& [key, octets] : visible_[group].parts)
    if (auto done = visit(key, octets); !done) return done;
  return {};
}

std::unique_ptr<raft_group::StoredSnapshot> SimStore::open_snapshot(raft::GroupId group) {
  const auto disk = durable_.find(group);
  if (disk == durable_.end() || !disk->second.snapshot) return nullptr;
  return std::make_unique<CopiedSnapshot>(disk->second);
}

PartReader SimStore::part_reader(raft::GroupId group) {
  return [this, group](const std::string& key) -> std::optional<std::string> {
    const auto disk = visible_.find(group);
    if (disk == visible_.end() || !disk->second.parts.contains(key)) return std::nullopt;
    return disk->second.parts.at(key);
  };
}

std::set<std::string> SimStore::part_keys(raft::GroupId group) {
  std::set<std::string> keys;
  for (const auto& [key, bytes] : visible_.at(group).parts)
    keys.insert(key);
  return keys;
}

std::optional<raft_group::StagedEntries> SimStore::staged(raft::GroupId group) const {
  return visible_.at(group).staged.transform([](const StagedOnDisk& staged) {
    return raft_group::StagedEntries{staged.through, staged.cluster_id};
  });
}

void SimStore::discard_staged(raft::GroupId group) {
  if (!visible_.contains(group) || !staged(group)) return;
  enqueue([group](Disk& disk) { disk[group].staged.reset(); }, nullptr);
}

void SimStore::stage(raft::GroupId group, const raft_group::StagedEntries& reach,
                     raft::Index applied, const std::vector<raft::Entry>& entries, BootTime now) {
  const auto before = staged(group);
  if (reach.through <= (before ? before->through : applied)) return;
  enqueue(
      [=](Disk& disk) {
        std::optional<StagedOnDisk>& here = disk[group].staged;
        if (!here) here = {.after = applied, .through = applied, .cluster_id = reach.cluster_id};
        for (const raft::Entry& entry : entries)
          if (entry.index > here->through) here->entries[entry.index] = entry;
        here->reached[now] = here->through = reach.through;
      },
      nullptr);
}

void SimStore::install(raft::GroupId group, const raft::SnapshotMeta& meta,
                       const std::map<std::string, std::string>& parts, raft::Index applied,
                       std::function<void()> done) {
  enqueue(
      [=](Disk& disk) {
        GroupDisk& here = disk[group];
        here.snapshot = meta;
        here.parts = parts;
        if (meta.index <= applied) return;
        StagedOnDisk staged = std::exchange(here.staged, {}).value_or(StagedOnDisk{applied});
        here.entries.erase(here.entries.upper_bound(staged.after), here.entries.end());
        here.entries.merge(staged.entries);
        here.installed = meta.index;
        here.brought.clear();
        for (const auto& [index, entry] : here.entries)
          here.brought.insert(index);
        here.first = meta.index.next();
        here.previous = meta.term;
      },
      [this, done = std::move(done)] { later(done); });
}

bool SimStore::grants_vote(const raft::GroupWrite& write) const {
  const GroupDisk& disk = visible_.at(write.group);
  return write.hard_state && write.hard_state->vote && write.hard_state->vote != disk.self &&
         (write.hard_state->term > disk.hard_state.term || !disk.hard_state.vote);
}

void SimStore::write(std::uint64_t number, std::vector<raft::GroupWrite> writes) {
  bool votes = std::ranges::any_of(writes, [&](const auto& write) { return grants_vote(write); });
  for (const raft::GroupWrite& write : writes)
    for (const raft::Entry& entry : write.entries) {
      bool first = &entry == &write.entries.front();
      if (first && staged(write.group)) count("log replaces staged entries");
      auto previous =
          first ? term(write.group, entry.index.previous()) : std::optional((&entry - 1)->term);
      if (on_append && (previous || entry.index == raft::Index(1)))
        on_append(write.group, entry, previous.value_or(raft::Term()));
    }
  auto apply = [writes = std::move(writes)](Disk& disk) {
    for (const raft::GroupWrite& write : writes)
      apply_write(disk[write.group], write);
  };
  auto answer = [this, number, votes] {
    written(number);
    if (votes) on_vote();
  };
  enqueue(std::move(apply), answer);
}

std::vector<raft::Entry> SimStore::entries(raft::GroupId group, raft::Index first, raft::Index last,
                                           std::uint64_t max_bytes) {
  std::vector<raft::Entry> found;
  const GroupDisk& disk = visible_[group];
  if (first < disk.first) return found;
  std::uint64_t bytes = 0;
  for (auto at = disk.entries.find(first); at != disk.entries.end() && at->first <= last; ++at) {
    bytes += raft::uncompressed_size(at->second);
    if (!found.empty() && bytes > max_bytes) break;
    found.push_back(at->second);
    const auto ahead = read_ahead_.find({group, at->first});
    if (ahead == read_ahead_.end() || !ahead->second) continue;
    read_ahead_.erase(ahead);
    if (!read_ahead_.contains({group, at->first.next()})) break;
  }
  return found;
}

std::optional<raft::Term> SimStore::term(raft::GroupId group, raft::Index index) {
  const GroupDisk& disk = visible_[group];
  if (disk.snapshot && disk.snapshot->index == index) return disk.snapshot->term;
  if (index.next() == disk.first) return disk.previous;
  if (index < disk.first) return std::nullopt;
  auto at = disk.entries.find(index);
  if (at == disk.entries.end()) return std::nullopt;
  return at->second.term;
}

}  // namespace warren::simulation
