#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <utility>

#include "storage/check.h"
#include "storage/disk/record_filter.h"
#include "storage/group_state.h"
#include "storage/integrity/state_copy.h"
#include "storage/keys.h"
#include "storage/part_stager.h"
#include "storage/snapshot_store.h"

namespace warren::storage {

namespace {
constexpr std::uint64_t deletes_at_once = 10'000;
constexpr std::size_t delete_octets = 32;
}  // namespace

// Everything goes under a new generation, where no reader looks before the commit names it: the
// entries too, since at the same index the log may hold one that was never committed.
struct SnapshotInstall::Impl {
  GroupLog& log;
  const raft::GroupId group;
  const raft::Index after;
  SnapshotRecord record;  // as it will be
  PartStager stager;
  std::vector<IndexRange> entries;  // few ranges, however many they are
  bool committed = false;

  Impl(GroupLog& log, raft::GroupId group, raft::Index after)
      : log(log), group(group), after(after), stager(log.database_, log.committer_, log.post_) {
    if (const auto stored = StateCopy::of(log.database_).get(state_key(StateTag::snapshot, group)))
      if (auto former = decode_snapshot(*stored)) record = *std::move(former);
    ++record.number;
    ++record.generation;
    // So that a restart knows what to sweep away.
    stager.put_state(state_key(StateTag::begun, group), encode(Begun{record.generation, after}));
  }

  // In pieces: one batch for all would stand in memory, and in everybody's way. Until the last one
  // is durable, a restart knows that there is something to sweep away.
  void abandon() const {
    std::vector<IndexRange> piece;
    std::uint64_t count = 0;
    for (IndexRange range : entries)
      while (range.first <= range.last) {
        const raft::Index end = range.first.next(deletes_at_once - count);
        piece.push_back({range.first, std::min(range.last, end.previous())});
        count += piece.back().last.next().value - range.first.value;
        range.first = piece.back().last.next();
        if (count < deletes_at_once) continue;
        submit_deletes(std::exchange(piece, {}), std::exchange(count, 0));
      }
    submit_deletes(std::move(piece), count);
  }
  void submit_deletes(std::vector<IndexRange> ranges, std::uint64_t count) const {
    if (ranges.empty()) return;
    Commit commit;
    commit.done = [filter = RecordFilter::of(log.database_), id = group,
                   deleted = DeletedEntries{ranges.front().first, ranges.back().last, count}] {
      if (filter != nullptr) filter->note_deleted(id, deleted);
    };
    commit.urgent = false;
    commit.bytes = count * delete_octets;
    commit.fill = [ranges = std::move(ranges), id = group, generation = record.generation,
                   family = log.database_.log()](rocksdb::WriteBatch& batch) {
      for (const IndexRange& range : ranges)
        for (raft::Index index = range.first; index <= range.last; index = index.next())
          batch.Delete(family, log_key(id, index, generation));
    };
    log.committer_.submit(std::move(commit));
  }

  void forget(rocksdb::WriteBatch& batch) const {
    auto* state = log.database_.state();
    batch.Delete(state, state_key(StateTag::begun, group));
    batch.DeleteRange(state, part_data_key(group, record.number, ""),
                      part_data_key(group, record.number + 1, ""));
    batch.DeleteRange(state, part_index_key(group, record.generation, ""),
                      part_index_key(group, record.generation + 1, ""));
  }

  // `last`: of the log that is replaced.
  void fill(rocksdb::WriteBatch& batch, const raft::MemberId& self,
            const std::vector<InstalledRange>& ranges, raft::Index last) const {
    auto* state = log.database_.state();
    batch.Put(state, state_key(StateTag::member, group), encode(self));
    batch.Put(state, state_key(StateTag::snapshot, group), encode(record));
    batch.Delete(state, state_key(StateTag::begun, group));
    batch.DeleteRange(state, part_data_key(group, 0, ""), part_data_key(group, record.number, ""));
    batch.DeleteRange(state, part_index_key(group, 0, ""),
                      part_index_key(group, record.generation, ""));
    if (record.meta.index <= after) return;
    batch.Put(state, state_key(StateTag::log_start, group),
              encode(LogStart{record.meta.index.next(), record.meta.term}));
    batch.Put(state, state_key(StateTag::installed, group), encode(ranges));
    for (raft::Index index = after.next(); index <= last; index = index.next())
      batch.Delete(log.database_.log(), log_key(group, index, 0));
  }
};

SnapshotInstall::SnapshotInstall(GroupLog& log, raft::GroupId group, raft::Index after)
    : impl_(std::make_unique<Impl>(log, group, after)) {}

SnapshotInstall::~SnapshotInstall() {
  if (!impl_ || impl_->committed) return;
  impl_->stager.flush();
  impl_->abandon();
  Committer& committer = impl_->log.committer_;
  Commit commit;
  commit.urgent = false;
  commit.fill = [impl = std::shared_ptr<Impl>(std::move(impl_))](rocksdb::WriteBatch& batch) {
    impl->forget(batch);
  };
  committer.submit(std::move(commit));
}

void SnapshotInstall::put_part(std::string_view key, std::string_view octets) {
  STORAGE_CHECK(!impl_->committed, "a part came after the commit");
  const SnapshotRecord& record = impl_->record;
  impl_->stager.put_state(part_data_key(impl_->group, record.number, key), std::string(octets));
  impl_->stager.put_state(part_index_key(impl_->group, record.generation, key),
                          Encoder().u64(record.number).take());
}

void SnapshotInstall::put_entry(const raft::Entry& entry) {
  STORAGE_CHECK(!impl_->committed, "an entry came after the commit");
  if (entry.index <= impl_->after) return;
  if (impl_->entries.empty() || impl_->entries.back().last.next() != entry.index)
    impl_->entries.push_back({entry.index, entry.index});
  impl_->entries.back().last = entry.index;
  impl_->stager.put_log(log_key(impl_->group, entry.index, impl_->record.generation),
                        log_record_head(entry) + std::string(entry.bytes()));
}

void SnapshotInstall::when_room(std::function<void()> then) {
  impl_->stager.when_room(std::move(then));
}

void SnapshotInstall::commit(const raft::SnapshotMeta& meta, std::function<void()> done) {
  STORAGE_CHECK(!impl_->committed, "a snapshot is installed twice");
  impl_->committed = true;
  impl_->record.meta = meta;
  impl_->stager.flush();
  GroupLog& log = impl_->log;
  GroupLog::Group& group = log.at(impl_->group);
  group.stored = true;
  std::vector<InstalledRange> ranges = group.installed;
  if (!impl_->entries.empty())
    ranges.push_back({impl_->record.generation, impl_->after.next(), meta.index});
  Commit commit;
  commit.bytes = (group.last.value - std::min(group.last, impl_->after).value) * delete_octets;
  commit.fill = [impl = std::make_shared<Impl>(*impl_), self = group.self, ranges,
                 last = group.last](rocksdb::WriteBatch& batch) {
    impl->fill(batch, self, ranges, last);
  };
  commit.done = [&log, id = impl_->group, meta, ranges, keeps_log = meta.index <= impl_->after,
                 done = std::move(done)] {
    if (keeps_log) return log.post_(done);
    log.post_([&log, id, meta, ranges, done] {
      log.on_installed(id, meta, ranges);
      done();
    });
  };
  log.committer_.submit(std::move(commit));
}

}  // namespace warren::storage
