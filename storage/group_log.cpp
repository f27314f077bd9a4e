#include "storage/group_log.h"

#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <utility>

#include "storage/check.h"
#include "storage/disk/record_filter.h"
#include "storage/entry_stager.h"
#include "storage/group_state.h"
#include "storage/integrity/checked_scan.h"
#include "storage/log_records.h"

namespace warren::storage {

namespace {

constexpr std::size_t entry_overhead = 96;  // keys, headers and the entry's own struct, about

// The commit index is a hint that may lag: written with each message that is synced alone, it would
// be a fiftieth of all that is written.
constexpr std::uint64_t commit_steps = 16;

// With new members it is written: a node that restarts must know where they are, to elect a leader.
// Group 0 has the users, whom a node must know to admit an operator while there is no quorum.
bool is_worth_writing(const raft::GroupWrite& write, const raft::HardState& stored) {
  const raft::HardState& state = *write.hard_state;
  return write.group == raft::GroupId(0) ||
         std::ranges::count(write.entries, raft::EntryKind::configuration, &raft::Entry::kind) !=
             0 ||
         state.term != stored.term || state.vote != stored.vote ||
         state.commit.value >= stored.commit.value + commit_steps;
}

std::size_t weight(const raft::Entry& entry) {
  return raft::uncompressed_size(entry) + entry_overhead;
}

rocksdb::Slice slice(std::string_view view) {
  return {view.data(), view.size()};
}

void put_entry(rocksdb::WriteBatch& batch, rocksdb::ColumnFamilyHandle* log, raft::GroupId group,
               const raft::Entry& entry, Generation generation = 0) {
  const std::string key = log_key(group, entry.index, generation);
  const std::string head = log_record_head(entry);
  const rocksdb::Slice key_part = key;
  const rocksdb::Slice value_parts[2] = {head, slice(entry.bytes())};
  batch.Put(log, rocksdb::SliceParts(&key_part, 1), rocksdb::SliceParts(value_parts, 2));
}

}  // namespace

GroupLog::GroupLog(Database& database, Committer& committer, ReadPool& pool, Post post,
                   std::function<void(std::uint64_t)> written, std::size_t cache_bytes)
    : database_(database),
      committer_(committer),
      pool_(pool),
      filter_(RecordFilter::of(database)),
      post_(std::move(post)),
      written_(std::move(written)),
      cache_bytes_(cache_bytes) {}

GroupLog::~GroupLog() = default;

GroupLog::Group& GroupLog::at(raft::GroupId group) {
  auto found = groups_.find(group);
  STORAGE_CHECK(found != groups_.end(), "no group " + std::to_string(group.value) + " here");
  return *found->second;
}

const GroupLog::Group& GroupLog::at(raft::GroupId group) const {
  return const_cast<GroupLog*>(this)->at(group);
}

void GroupLog::create(raft::GroupId group, raft::MemberId self, bool abstain) {
  auto made = std::make_unique<Group>();
  made->id = group;
  made->self = self;
  made->abstain = abstain;
  const bool added = groups_.emplace(group, std::move(made)).second;
  STORAGE_CHECK(added, "group " + std::to_string(group.value) + " exists");
}

void GroupLog::remove(raft::GroupId group) {
  forget_recent(at(group), raft::Index());
  const raft::Index last = at(group).last;
  groups_.erase(group);
  // Before another replica of the group may write here.
  if (filter_ != nullptr) filter_->forget(group);
  Commit commit;
  commit.fill = [this, group](rocksdb::WriteBatch& batch) {
    const raft::GroupId next = group.next();
    batch.DeleteRange(database_.log(), log_key(group, raft::Index(), 0),
                      log_key(next, raft::Index(), 0));
    for (StateTag tag :
         {StateTag::abstain, StateTag::staged, StateTag::clock, StateTag::log_start,
          StateTag::hard_state, StateTag::member, StateTag::installed, StateTag::snapshot})
      batch.Delete(database_.state(), state_key(tag, group));
    for (StateTag tag : {StateTag::data, StateTag::part_index})
      batch.DeleteRange(database_.state(), state_key(tag, group), state_key(tag, next));
  };
  commit.done = [filter = filter_, group, last] {
    if (filter != nullptr) filter->note_deleted(group, {raft::Index(), last, last.value});
  };
  committer_.submit(std::move(commit));
}

void GroupLog::set_abstain(raft::GroupId id) {
  if (std::exchange(at(id).abstain, true)) return;
  discard_staged(id);
  Commit commit;
  commit.fill = [this, id](rocksdb::WriteBatch& batch) {
    batch.Put(database_.state(), state_key(StateTag::abstain, id), "");
  };
  committer_.submit(std::move(commit));
}

void GroupLog::clear_abstain(raft::GroupId id) {
  Group& group = at(id);
  if (!group.abstain) return;
  group.abstain = false;
  Commit commit;
  commit.fill = [this, id](rocksdb::WriteBatch& batch) {
    batch.Delete(database_.state(), state_key(StateTag::abstain, id));
  };
  commit.urgent = false;
  committer_.submit(std::move(commit));
}

const std::optional<Staged>& GroupLog::staged(raft::GroupId id) const {
  return at(id).staged;
}

void GroupLog::discard_staged(raft::GroupId id) {
  const std::optional<Staged> staged = std::exchange(at(id).staged, std::nullopt);
  if (!staged) return;
  Commit commit;
  commit.urgent = false;
  commit.fill = [&database = database_, id, staged = *staged,
                 last = at(id).last](rocksdb::WriteBatch& batch) {
    delete_staged(database, id, staged, last, batch);
  };
  if (filter_ != nullptr && staged->bytes > 0)
    commit.done = [filter = filter_, id, after = staged->after, through = staged->through] {
      filter->note_deleted(id, {after.next(), through, through.value - after.value});
    };
  committer_.submit(std::move(commit));
}

void GroupLog::set_clock(raft::GroupId id, const ClockRecord& clock) {
  at(id).clock = clock;
  Commit commit;
  commit.fill = [this, id, octets = encode(clock)](rocksdb::WriteBatch& batch) {
    batch.Put(database_.state(), state_key(StateTag::clock, id), octets);
  };
  commit.bytes = entry_overhead;
  commit.urgent = false;
  committer_.submit(std::move(commit));
}

void GroupLog::set_commit(raft::GroupId id, raft::Index index) {
  raft::HardState& state = at(id).hard_state;
  if (index <= state.commit) return;
  state.commit = index;
  Commit commit;
  commit.fill = [this, id, record = encode(state)](rocksdb::WriteBatch& batch) {
    batch.Put(database_.state(), state_key(StateTag::hard_state, id), record);
  };
  commit.bytes = entry_overhead;
  commit.urgent = false;
  committer_.submit(std::move(commit));
}

const std::optional<ClockRecord>& GroupLog::clock(raft::GroupId id) const {
  return at(id).clock;
}

namespace {

// One group's part of a write, with what only the reactor knew.
struct PreparedWrite {
  raft::GroupWrite write;
  std::optional<raft::MemberId> member;  // the group's first write
  bool abstain = false;                  // with it
  raft::Index former_last;               // entries between the new last and this are deleted
};

void fill_batch(const Database& database, const std::vector<PreparedWrite>& prepared,
                rocksdb::WriteBatch& batch) {
  for (const PreparedWrite& one : prepared) {
    const raft::GroupId group = one.write.group;
    if (one.member)
      batch.Put(database.state(), state_key(StateTag::member, group), encode(*one.member));
    if (one.abstain) batch.Put(database.state(), state_key(StateTag::abstain, group), "");
    if (one.write.hard_state)
      batch.Put(database.state(), state_key(StateTag::hard_state, group),
                encode(*one.write.hard_state));
    for (const raft::Entry& entry : one.write.entries)
      put_entry(batch, database.log(), group, entry);
    if (one.write.entries.empty()) continue;
    for (raft::Index index = one.write.entries.back().index.next(); index <= one.former_last;
         index = index.next())
      batch.Delete(database.log(), log_key(group, index, 0));
  }
}

}  // namespace

void GroupLog::write(std::uint64_t number, std::vector<raft::GroupWrite> writes) {
  Commit commit;
  std::vector<PreparedWrite> prepared;
  for (raft::GroupWrite& write : writes) {
    Group& group = at(write.group);
    PreparedWrite one{std::move(write), std::nullopt, false, group.last};
    if (!group.stored) {
      one.member = group.self;
      one.abstain = group.abstain;
    }
    group.stored = true;
    if (one.write.hard_state && !is_worth_writing(one.write, group.hard_state))
      one.write.hard_state.reset();
    if (one.write.hard_state) group.hard_state = *one.write.hard_state;
    append(group, one.write.entries, number);
    for (const raft::Entry& entry : one.write.entries)
      commit.bytes += weight(entry);
    commit.bytes += entry_overhead;
    commit.entries += one.write.entries.size();
    prepared.push_back(std::move(one));
  }
  commit.fill = [this, prepared = std::move(prepared)](rocksdb::WriteBatch& batch) {
    fill_batch(database_, prepared, batch);
  };
  commit.done = [this, number] { post_([this, number] { on_written(number); }); };
  committer_.submit(std::move(commit));
}

void GroupLog::append(Group& group, const std::vector<raft::Entry>& entries, std::uint64_t number) {
  if (entries.empty()) return;
  const raft::Index from = entries.front().index;
  STORAGE_CHECK(group.first <= from && from <= group.last.next(),
                "an append at " + std::to_string(from.value) + " to a log that ends with " +
                    std::to_string(group.last.value));
  if (group.staged) discard_staged(group.id);
  group.ahead.keep_within(group.first, from.previous());
  if (filter_ != nullptr) group.growth.set_transfer(filter_->transfer());
  if (const std::uint64_t bytes = group.growth.take_retained(group.first);
      bytes > 0 && filter_ != nullptr)
    filter_->note_retained(group.id, static_cast<std::int64_t>(bytes));
  forget_recent(group, from);
  group.terms.erase(group.terms.lower_bound(from), group.terms.end());
  group.last = from.previous();
  for (const raft::Entry& entry : entries)
    remember(group, entry, number);
  evict();
}

void GroupLog::remember(Group& group, const raft::Entry& entry, std::uint64_t number) {
  STORAGE_CHECK(entry.index == group.last.next(),
                "entries have a gap before " + std::to_string(entry.index.value));
  group.last = entry.index;
  if (group.terms.empty() || group.terms.rbegin()->second != entry.term)
    group.terms.emplace(entry.index, entry.term);
  group.recent.push_back({entry, number});
  recent_.emplace_back(&group, entry.index);
  recent_bytes_ += weight(entry);
  group.growth.on_append(entry.index, entry.bytes().size());
}

// The oldest of all groups first, so that a busy one has the room that idle ones do not need.
void GroupLog::evict() {
  while (recent_bytes_ > cache_bytes_ && !recent_.empty()) {
    std::deque<Group::Recent>& recent = recent_.front().first->recent;
    if (recent.front().number > completed_) return;
    recent_bytes_ -= weight(recent.front().entry);
    recent.pop_front();
    recent_.pop_front();
  }
}

// What a new leader replaces, or a snapshot: seldom, so the search costs little.
void GroupLog::forget_recent(Group& group, raft::Index from) {
  if (group.recent.empty() || group.recent.back().entry.index < from) return;
  while (!group.recent.empty() && group.recent.back().entry.index >= from) {
    recent_bytes_ -= weight(group.recent.back().entry);
    group.recent.pop_back();
  }
  std::erase_if(recent_,
                [&](const auto& one) { return one.first == &group && one.second >= from; });
}

void GroupLog::on_written(std::uint64_t number) {
  completed_ = number;
  evict();
  written_(number);
}

std::optional<raft::Entry> GroupLog::recent(const Group& group, raft::Index index) const {
  if (group.recent.empty() || index < group.recent.front().entry.index || index > group.last)
    return std::nullopt;
  return group.recent[index.value - group.recent.front().entry.index.value].entry;
}

std::vector<raft::Entry> GroupLog::entries(raft::GroupId id, raft::Index first, raft::Index last,
                                           std::uint64_t max_bytes) {
  Group& group = at(id);
  last = std::min(last, group.last);
  if (first < group.first || first > last) return {};
  std::vector<raft::Entry> out = group.ahead.take(first, last, max_bytes);
  const raft::Index in_memory = group.first_in_memory();
  if (out.empty() && first < in_memory)
    read_from_disk(group, first, std::min(last, in_memory.previous()), max_bytes, out);
  std::uint64_t bytes = 0;
  for (const raft::Entry& entry : out)
    bytes += weight(entry);
  for (raft::Index index = out.empty() ? first : out.back().index.next(); index <= last;
       index = index.next()) {
    std::optional<raft::Entry> entry = recent(group, index);
    if (!entry) break;  // the disk's part was cut at max_bytes, or at damage
    bytes += weight(*entry);
    if (!out.empty() && bytes > max_bytes) break;
    out.push_back(*std::move(entry));
  }
  return out;
}

// An entry that cannot be read ahead is read again by entries(), which reports the damage.
bool GroupLog::prefetch(raft::GroupId id, raft::Index first) {
  Group& group = at(id);
  if (first < group.first || first >= group.first_in_memory()) return true;
  for (const auto& piece : group.ahead.plan(first, group.first_in_memory(), group.growth)) {
    std::vector<raft::Index> indexes;
    for (raft::Index index = piece->first; index <= piece->last; index = index.next())
      indexes.push_back(index);
    const auto keep = [this, id, weak = std::weak_ptr(piece)](const std::vector<ReadEntry>& reads) {
      if (const auto wanted = weak.lock()) {
        wanted->is_read = true;
        for (auto read = reads.begin(); read != reads.end() && read->entry; ++read)
          wanted->entries.push_back(*read->entry);
      }
      on_prefetched(id);
    };
    read_entries_async(id, std::move(indexes), [keep](std::vector<ReadEntry> reads) {
      return [keep, reads = std::move(reads)] { keep(reads); };
    });
  }
  return group.ahead.is_read(first);
}

void GroupLog::read_from_disk(const Group& group, raft::Index first, raft::Index last,
                              std::uint64_t max_bytes, std::vector<raft::Entry>& out) const {
  RecordRange records(database_, group.id, first, last.next(), with_deleted_ranges());
  std::uint64_t bytes = 0;
  for (raft::Index next = first; next <= last; next = next.next()) {
    const std::string key = log_key(group.id, next, 0);
    while (records.valid() && records.key() < key)
      records.next();
    ReadEntry read{next, std::nullopt, {}};
    if (records.valid() && records.key() == key)
      read.entry = parse_log_record(next, records.value());
    // Damage ends an iteration even if it is in another record, or has been repaired.
    if (!read.entry) read = read_record(database_, {group.id, next, 0});
    if (!read.error.empty()) return report_damage(database_, {group.id, next, read.error});
    STORAGE_CHECK(read.entry.has_value(), "the log of group " + std::to_string(group.id.value) +
                                              " lacks entry " + std::to_string(next.value));
    bytes += weight(*read.entry);
    if (!out.empty() && bytes > max_bytes) return;
    out.push_back(*std::move(read.entry));
  }
}

std::optional<raft::Term> GroupLog::term(raft::GroupId id, raft::Index index) {
  const Group& group = at(id);
  if (index.next() == group.first) return group.previous;
  if (index < group.first || index > group.last) return std::nullopt;
  return std::prev(group.terms.upper_bound(index))->second;
}

raft::Index GroupLog::first(raft::GroupId group) const {
  return at(group).first;
}

raft::Index GroupLog::last(raft::GroupId group) const {
  return at(group).last;
}

void GroupLog::compact(raft::GroupId id, raft::Index first) {
  Group& group = at(id);
  if (first <= group.first) return;
  STORAGE_CHECK(first <= group.last.next(), "compaction beyond the end of the log");
  const raft::Term previous = *term(id, first.previous());
  if (first <= group.last) group.terms.emplace(first, *term(id, first));
  group.terms.erase(group.terms.begin(), group.terms.lower_bound(first));
  group.first = first;
  group.previous = previous;
  group.ahead.keep_within(first, group.last);
  Commit commit;
  commit.fill = [this, id, first, previous](rocksdb::WriteBatch& batch) {
    batch.Put(database_.state(), state_key(StateTag::log_start, id),
              encode(LogStart{first, previous}));
  };
  commit.bytes = entry_overhead;
  commit.urgent = false;
  committer_.submit(std::move(commit));
}

void GroupLog::delete_entries(raft::GroupId id, const std::vector<IndexRange>& ranges) {
  if (ranges.empty()) return;
  Group& group = at(id);
  DeletedEntries deleted{ranges.front().first, ranges.front().last, 0};
  for (const IndexRange& range : ranges) {
    STORAGE_CHECK(range.first <= range.last && range.last < group.first,
                  "deletion of entry " + std::to_string(range.last.value) +
                      " of a log that begins with " + std::to_string(group.first.value));
    deleted.first = std::min(deleted.first, range.first);
    deleted.last = std::max(deleted.last, range.last);
    deleted.count += range.last.value - range.first.value + 1;
    if (const std::uint64_t bytes = group.growth.on_deleted(range.first, range.last); bytes > 0)
      filter_->note_retained(id, -static_cast<std::int64_t>(bytes));
  }
  Commit commit;
  commit.bytes = entry_overhead * ranges.size();
  commit.urgent = false;
  commit.fill = [this, id, ranges, installed = group.installed](rocksdb::WriteBatch& batch) {
    for (const IndexRange& range : ranges)
      delete_log_records(batch, database_.log(), id, range,
                         [&](raft::Index index) { return generation_of(installed, index); });
  };
  commit.done = [filter = filter_, id, deleted] {
    if (filter != nullptr) filter->note_deleted(id, deleted);
  };
  committer_.submit(std::move(commit));
}

ReadEntry GroupLog::read_entry(raft::GroupId id, raft::Index index) {
  const Group& group = at(id);
  if (index > group.last) return {index, std::nullopt, {}};
  if (auto entry = recent(group, index)) return {index, std::move(entry), {}};
  return read_record(database_, {id, index, generation_of(group.installed, index)});
}

void GroupLog::read_entries_async(raft::GroupId id, std::vector<raft::Index> indexes, Digest digest,
                                  EntryData data, ReadUrgency urgency) {
  const Group& group = at(id);
  std::vector<ReadEntry> found;
  std::vector<LogKey> missing;
  std::vector<std::size_t> positions;  // of those in `found`
  for (raft::Index index : indexes) {
    found.push_back({index, recent(group, index), {}});
    if (found.back().entry || index > group.last) continue;
    missing.push_back({id, index, generation_of(group.installed, index)});
    positions.push_back(found.size() - 1);
  }
  auto done = [found = std::move(found), positions = std::move(positions),
               digest = std::move(digest), post = post_](std::vector<ReadEntry> read) mutable {
    for (std::size_t i = 0; i < read.size(); ++i)
      found[positions[i]] = std::move(read[i]);
    post(digest(std::move(found)));
  };
  if (urgency == ReadUrgency::awaited)
    return pool_.submit_reads(std::move(missing), data, std::move(done));
  pool_.submit_background(
      [missing = std::move(missing), data, done = std::move(done)](Database& database) mutable {
        std::vector<ReadEntry> read;
        read.reserve(missing.size());
        for (const LogKey& key : missing)
          read.push_back(read_record(database, key, data));
        done(std::move(read));
      });
}

void GroupLog::scan_entries(raft::GroupId id, const std::vector<raft::Index>& indexes,
                            std::size_t max_bytes, Digest digest) {
  const Group& group = at(id);
  std::vector<ReadEntry> found;
  std::size_t cached_bytes = 0;
  for (auto index = indexes.begin(); index != indexes.end() && cached_bytes < max_bytes; ++index) {
    found.push_back({*index, recent(group, *index), {}});
    if (found.back().entry) cached_bytes += found.back().entry->bytes().size();
  }
  pool_.submit([found = std::move(found), id, installed = group.installed, max_bytes,
                digest = std::move(digest), post = post_](Database& database) mutable {
    std::size_t count = 0;
    for (std::size_t bytes = 0; count < found.size() && bytes < max_bytes; ++count) {
      ReadEntry& read = found[count];
      if (!read.entry)
        read = read_record(database, {id, read.index, generation_of(installed, read.index)},
                           EntryData::lent);
      if (!read.error.empty()) report_damage(database, {id, read.index, read.error});
      if (read.entry) bytes += read.entry->bytes().size() + read.lent_data.size();
    }
    found.resize(count);
    post(digest(std::move(found)));
  });
}

void GroupLog::rewrite_entry(raft::GroupId id, const raft::Entry& entry,
                             std::function<void()> done) {
  Commit commit;
  commit.bytes = weight(entry);
  commit.fill = [this, id, entry, generation = generation_of(at(id).installed, entry.index)](
                    rocksdb::WriteBatch& batch) {
    put_entry(batch, database_.log(), id, entry, generation);
  };
  commit.done = [post = post_, done = std::move(done)] { post(done); };
  committer_.submit(std::move(commit));
}

void GroupLog::on_installed(raft::GroupId id, const raft::SnapshotMeta& meta,
                            std::vector<InstalledRange> ranges) {
  auto found = groups_.find(id);
  if (found == groups_.end()) return;  // removed meanwhile
  Group& group = *found->second;
  group.installed = std::move(ranges);
  group.first = meta.index.next();
  group.last = meta.index;
  group.previous = meta.term;
  group.terms.clear();
  group.growth = {};
  group.ahead = {};
  forget_recent(group, raft::Index());
}

}  // namespace warren::storage
