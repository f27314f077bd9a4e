#include "storage/entry_stager.h"

#include <rocksdb/write_batch.h>

#include <string>

#include "storage/disk/record_filter.h"
#include "storage/group_state.h"
#include "storage/integrity/state_copy.h"
#include "storage/log_records.h"

namespace warren::storage {

namespace {
constexpr unsigned resumable_staging_version = 6;
}  // namespace

EntryStager::EntryStager(GroupLog& log, raft::GroupId group,
                         std::optional<std::uint64_t> cluster_id)
    : log_(log),
      group_(group),
      cluster_id_(cluster_id),
      stager_(log.database_, log.committer_, log.post_) {}

void EntryStager::put(raft::Index applied, std::span<const raft::Entry> entries,
                      raft::Index through) {
  GroupLog::Group& group = log_.at(group_);
  if (through <= (group.staged ? group.staged->through : applied)) return;
  const auto put_record = [&] {
    Staged stored = *group.staged;
    if (log_.database_.version() < resumable_staging_version) stored.cluster_id.reset();
    stager_.put_state(state_key(StateTag::staged, group_), encode(stored));
  };
  if (!group.staged) {
    const auto snapshot = decode_snapshot(
        StateCopy::of(log_.database_).get(state_key(StateTag::snapshot, group_)).value_or(""));
    group.staged = {(snapshot ? snapshot->generation : 0) + 1, applied, cluster_id_, applied,
                    group.last};
    // Without its member record, a group is not loaded, and nothing would delete the entries.
    if (!std::exchange(group.stored, true)) {
      stager_.put_state(state_key(StateTag::member, group_), encode(group.self));
      if (group.abstain) stager_.put_state(state_key(StateTag::abstain, group_), "");
    }
    put_record();
  }
  for (const raft::Entry& entry : entries) {
    if (entry.index <= group.staged->through) continue;
    std::string record = log_record_head(entry).append(entry.bytes());
    group.staged->bytes += record.size();
    stager_.put_log(log_key(group_, entry.index, group.staged->generation), std::move(record));
  }
  group.staged->through = through;
  put_record();
  stager_.flush();
}

// Those beside the replica's own log stay, because a range would take that log with it.
void EntryStager::drop(const IndexRuns& settled) {
  const GroupLog::Group& group = log_.at(group_);
  if (!group.staged || group.staged->through <= group.last) return;
  IndexRuns runs = intersection_of(settled, {{group.last.next(), group.staged->through}});
  if (runs.empty()) return;
  DeletedEntries deleted{runs.front().first, runs.back().last, 0};
  for (const IndexRange& run : runs)
    deleted.count += run.last.value - run.first.value + 1;
  Commit commit;
  commit.urgent = false;
  commit.fill = [family = log_.database_.log(), id = group_, generation = group.staged->generation,
                 runs = std::move(runs)](rocksdb::WriteBatch& batch) {
    for (const IndexRange& run : runs)
      delete_log_records(batch, family, id, run, [&](raft::Index) { return generation; });
  };
  commit.done = [filter = log_.filter_, id = group_, deleted] {
    if (filter != nullptr) filter->note_deleted(id, deleted);
  };
  log_.committer_.submit(std::move(commit));
}

// A range would take the log's entries with it, so it covers only what follows them.
void delete_staged(const Database& database, raft::GroupId group, const Staged& staged,
                   raft::Index last, rocksdb::WriteBatch& batch) {
  batch.Delete(database.state(), state_key(StateTag::staged, group));
  for (raft::Index index = staged.after.next(); index <= last; index = index.next())
    batch.Delete(database.log(), log_key(group, index, staged.generation));
  batch.DeleteRange(database.log(), log_key(group, last.next(), 0),
                    log_key(group.next(), raft::Index(), 0));
}

}  // namespace warren::storage
