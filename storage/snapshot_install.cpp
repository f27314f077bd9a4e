#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <utility>

#include "storage/check.h"
#include "storage/group_state.h"
#include "storage/integrity/state_copy.h"
#include "storage/keys.h"
#include "storage/part_stager.h"
#include "storage/snapshot_store.h"

namespace warren::storage {

namespace {
constexpr std::size_t delete_octets = 32;
}  // namespace

// The parts go under a new generation, where no reader looks before the commit names it.
struct SnapshotInstall::Impl {
  GroupLog& log;
  const raft::GroupId group;
  const raft::Index after;
  SnapshotRecord record;  // as it will be
  PartStager stager;
  bool committed = false;

  Impl(GroupLog& log, raft::GroupId group, raft::Index after)
      : log(log), group(group), after(after), stager(log.database_, log.committer_, log.post_) {
    if (const auto stored = StateCopy::of(log.database_).get(state_key(StateTag::snapshot, group)))
      if (auto former = decode_snapshot(*stored)) record = *std::move(former);
    ++record.number;
    ++record.generation;
  }

  void forget(rocksdb::WriteBatch& batch) const {
    auto* state = log.database_.state();
    batch.DeleteRange(state, part_data_key(group, record.number, ""),
                      part_data_key(group, record.number + 1, ""));
    batch.DeleteRange(state, part_index_key(group, record.generation, ""),
                      part_index_key(group, record.generation + 1, ""));
  }

  // The log is replaced above `own`, and up to `last`.
  void fill(rocksdb::WriteBatch& batch, const raft::MemberId& self,
            const std::vector<InstalledRange>& ranges, raft::Index own, raft::Index last) const {
    auto* state = log.database_.state();
    batch.Put(state, state_key(StateTag::member, group), encode(self));
    batch.Put(state, state_key(StateTag::snapshot, group), encode(record));
    batch.DeleteRange(state, part_data_key(group, 0, ""), part_data_key(group, record.number, ""));
    batch.DeleteRange(state, part_index_key(group, 0, ""),
                      part_index_key(group, record.generation, ""));
    if (record.meta.index <= after) return;
    batch.Delete(state, state_key(StateTag::staged, group));
    batch.Put(state, state_key(StateTag::log_start, group),
              encode(LogStart{record.meta.index.next(), record.meta.term}));
    batch.Put(state, state_key(StateTag::installed, group), encode(ranges));
    for (raft::Index index = own.next(); index <= last; index = index.next())
      batch.Delete(log.database_.log(), log_key(group, index, 0));
  }
};

SnapshotInstall::SnapshotInstall(GroupLog& log, raft::GroupId group, raft::Index after)
    : impl_(std::make_unique<Impl>(log, group, after)) {}

SnapshotInstall::~SnapshotInstall() {
  if (!impl_ || impl_->committed) return;
  impl_->stager.flush();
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
  const bool keeps_log = meta.index <= impl_->after;
  raft::Index own = impl_->after;
  if (const auto staged = keeps_log ? std::nullopt : std::exchange(group.staged, std::nullopt)) {
    STORAGE_CHECK(staged->through <= meta.index, "entries are staged beyond the snapshot");
    own = staged->after;
    if (staged->bytes > 0) ranges.push_back({staged->generation, own.next(), meta.index});
  }
  Commit commit;
  commit.bytes = (group.last.value - std::min(group.last, own).value) * delete_octets;
  commit.fill = [impl = std::make_shared<Impl>(*impl_), self = group.self, ranges, own,
                 last = group.last](rocksdb::WriteBatch& batch) {
    impl->fill(batch, self, ranges, own, last);
  };
  commit.done = [&log, id = impl_->group, meta, ranges, keeps_log, done = std::move(done)] {
    if (keeps_log) return log.post_(done);
    log.post_([&log, id, meta, ranges, done] {
      log.on_installed(id, meta, ranges);
      done();
    });
  };
  log.committer_.submit(std::move(commit));
}

}  // namespace warren::storage
