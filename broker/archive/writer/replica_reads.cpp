#include "broker/archive/writer/replica_reads.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/cluster/lane/needed_entries.h"
#include "broker/cluster/placement/size_watch.h"

namespace warren::archive {

namespace {

using raft_group::raft_id;

constexpr std::size_t most_entries_in_run = 8192;

// The result of reading a run on a reader thread.
struct Scan {
  ReadRun run;
  std::vector<raft::Index> absent;
  std::string error;
};

bool is_reset_entry(const storage::ReadEntry& read) {
  return read.entry &&
         (read.lender ? read.lent_data : read.entry->bytes()).starts_with(raft_group::reset_marker);
}

std::unexpected<Error> cannot_read(GroupId group, std::string_view why) {
  return fail(
      ReplyCode::internal_error,
      fmt::format("cannot read group {}: {}. If this lasts, run 'warrenctl diagnose'", group, why));
}

// A suspended replica still has its log, and its state unless the snapshot is what has failed.
raft_group::Group* group_with_state(cluster::Lane& lane, GroupId id) {
  raft_group::Group* group = lane.groups().find(id);
  if (group == nullptr || group->is_readable()) return group;
  const auto& failure = group->suspension().current();
  return failure && !failure->step.is_snapshot && !group->has_snapshot_under_way() ? group
                                                                                   : nullptr;
}

bool has_committed(cluster::Lane& lane, GroupId group, raft::Index index) {
  const auto status = lane.groups().status(group);
  return status && !status->diverged && status->commit >= index;
}

// Entries below the contiguous log are deleted or trimmed once a snapshot no longer names them, and
// a repair may bring a copy that another replica has trimmed further.
Result<raft::Index> exact_from(cluster::Lane& lane, GroupId id, const Scan& scan) {
  const raft_group::Group* group = group_with_state(lane, id);
  if (group == nullptr) return cannot_read(id, "its replica has no state");
  const raft::Index excused = cluster::may_lack_through(lane, id);
  for (const raft::Index index : scan.absent) {
    if (index <= excused || !group->replica().names(EntryIndex(index.value))) continue;
    // An ordinary read reports the entry, so that it is repaired.
    lane.groups().store().read_entries(raft_id(id), {index}, [](const auto&) { return [] {}; });
    return cannot_read(id, fmt::format("entry {} is missing", index.value));
  }
  const raft::Index applied(group->replica().state().applied().value);
  if (!scan.absent.empty() && applied < scan.absent.back())
    return cannot_read(id, "its replica was replaced");
  // A suspended replica writes no further snapshot.
  const bool fits_snapshot = group->is_suspended() && scan.absent.empty();
  return std::max(scan.run.head.through, fits_snapshot ? group->snapshots().index() : applied);
}

void finish_run(cluster::Lane& lane, const RunOrder& order, bool is_sparse, Scan& scan,
                const bucket::Finished<ReadRun>& done) {
  RunHead& head = scan.run.head;
  if (!scan.error.empty()) return done(cannot_read(order.group, scan.error));
  if (!has_committed(lane, order.group, head.through))
    return done(cannot_read(order.group, "its replica was replaced"));
  raft_group::GroupStore& store = lane.groups().store();
  if (is_sparse) {
    const auto index = exact_from(lane, order.group, scan);
    if (!index) return done(std::unexpected(index.error()));
    head.exact_from = *index;
    scan.run.lacks_space = !order.only_live && store.is_short_of_space();
  } else if (store.first(head.group) > head.after.next()) {
    return read_run(lane, order, done);  // the log was compacted meanwhile
  } else if (!scan.absent.empty()) {
    return done(cannot_read(order.group, "its log lacks an entry"));
  }
  close_run(scan.run.payload, head);
  scan.run.term = store.log().term(head.group, head.through).value_or(raft::Term());
  if (queue_group::QueueReplica* replica = lane.queues().find(order.group))
    scan.run.live_bytes = cluster::replica_bytes(replica->state().machine());
  done(std::move(scan.run));
}

}  // namespace

void read_run(cluster::Lane& lane, const RunOrder& order, const bucket::Finished<ReadRun>& done) {
  if (!has_committed(lane, order.group, order.through))
    return done(cannot_read(order.group, "this node's replica is behind"));
  raft_group::GroupStore& store = lane.groups().store();
  const raft::Index compacted = store.first(raft_id(order.group)).previous();
  const bool is_sparse = order.only_live || order.after < compacted;
  raft_group::Snapshots::Window window{{{order.after.next(), order.through}}, order.through};
  if (is_sparse) {
    const raft_group::Group* group = group_with_state(lane, order.group);
    if (group == nullptr) return done(cannot_read(order.group, "its replica has no state"));
    window = group->snapshots().snapshot_entries(order.after,
                                                 order.only_live ? order.through : compacted);
  }
  std::vector<raft::Index> indexes;
  for (const storage::IndexRange& run : window.entries)
    for (raft::Index index = run.first; index <= run.last && indexes.size() < most_entries_in_run;
         index = index.next())
      indexes.push_back(index);
  const bool has_all = indexes.size() < most_entries_in_run;
  const RunHead head{raft_id(order.group), order.after, has_all ? window.through : indexes.back()};
  const auto reader = [=, &lane, count = indexes.size()](const auto& reads) {
    const auto scan = std::make_shared<Scan>(ReadRun{encode_entries(reads), head});
    if (reads.size() < count) scan->run.head.through = reads.back().index;
    for (const storage::ReadEntry& read : reads) {
      if (!read.entry) scan->absent.push_back(read.index);
      if (!read.error.empty()) scan->error = read.error;
      if (is_reset_entry(read)) scan->run.reset_at = read.index;
    }
    return [=, &lane] { finish_run(lane, order, is_sparse, *scan, done); };
  };
  store.scan_entries(head.group, indexes, order.max_bytes, reader);
}

Result<OpenState> open_state(cluster::Lane& lane, GroupId id, raft::Index least) {
  raft_group::Group* group = group_with_state(lane.wake(), id);
  if (group == nullptr) return cannot_read(id, "its replica has no state");
  group->snapshots().provide(least);
  OpenState state = lane.groups().store().open_snapshot(raft_id(id));
  return state && state->meta().index >= least ? state : nullptr;
}

void read_state(cluster::Lane& lane, GroupId group, const OpenState& state, std::size_t max_bytes,
                const bucket::Finished<Payload>& done) {
  lane.groups().store().run_in_background(raft_id(group), [=] {
    const auto parts = state->next_parts(max_bytes);
    done(parts ? Result<Payload>(encode_parts(*parts)) : cannot_read(group, parts.error().text));
    return [] {};
  });
}

}  // namespace warren::archive
