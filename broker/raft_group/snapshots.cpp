#include "broker/raft_group/snapshots.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <string>
#include <utility>

#include "broker/base/check.h"

namespace warren::raft_group {

namespace {

constexpr std::uint64_t quiet_log_bytes = 64u << 10;  // a group is idle up to this much new log

// A damaged part can be rewritten only from memory. The only replica of a group therefore keeps all
// its parts there, since it has nobody to copy the group from.
void let_parts_leave_memory(GroupState& state, const raft::Configuration& members,
                            const PartReader& reader) {
  if (members.voters.size() > 1) state.read_parts_with(reader);
}

}  // namespace

Snapshots::Snapshots(raft::GroupId group, const SnapshotConfig& config, GroupStore& store,
                     Replica& replica, std::function<LogReaders()> readers, BootTime now)
    : group_(group),
      config_(config),
      store_(store),
      replica_(replica),
      readers_(std::move(readers)) {
  last_.at = now;
}

Result<void> Snapshots::restore(const raft::SnapshotMeta& meta) {
  auto loaded = replica_.restore([&](GroupState& state) {
    let_parts_leave_memory(state, meta.configuration, store_.part_reader(group_));
    return store_.load_snapshot(group_, [&](const std::string& key, const std::string& bytes) {
      return state.restore(key, bytes);
    });
  });
  if (!loaded) return loaded;
  was_reset_ = false;
  unreferenced_ = {};
  checkpoints_.clear();
  applied_term_ = meta.term;
  last_.index = meta.index;
  last_.log_bytes = log_bytes_;

  std::uint64_t next = 1;
  replica_.for_each_named(EntryIndex(meta.index.value), [&](EntryIndex live) {
    if (live.value > next) unreferenced_.by_durable.add(next, live.value - 1);
    next = live.value + 1;
  });
  if (next <= meta.index.value) unreferenced_.by_durable.add(next, meta.index.value);
  // A crash may have lost the deletion after a compaction, and an idle group writes no snapshot
  // that would repeat it.
  delete_below_log();
  return {};
}

void Snapshots::reset(raft::Index through) {
  CHECK(replica_.restore([](GroupState&) { return Result<void>(); }).has_value());
  if (through != raft::Index()) unreferenced_.by_state.add(1, through.value);
  was_reset_ = true;
}

bool Snapshots::provide(raft::Index index) {
  if (index.value <= replica_.state().applied().value) wanted_ = std::max(wanted_, index);
  return !last_.writing && index <= last_.index;
}

void Snapshots::on_entry(const raft::Entry& entry) {
  applied_term_ = entry.term;
  log_bytes_ += raft::uncompressed_size(entry) + 64;
  if (!replica_.names(EntryIndex(entry.index.value))) unreferenced_.by_state.add(entry.index.value);
}

void Snapshots::tick(const raft::Status& status, BootTime now) {
  if (last_.writing) return;
  if (last_.log_is_due && now - last_.at >= config_.follower_patience) compact_quiet_log();
  if (!status.configuration_committed) return;
  // A rewrite request may predate this replica, which may not have applied anything yet.
  const bool all_parts = last_.index != raft::Index() && store_.take_rewrite_request(group_);
  if (all_parts || is_due(now)) write(status.configuration, all_parts, now);
}

storage::IndexRuns Snapshots::named_entries() const {
  storage::IndexRuns named;
  replica_.for_each_named(replica_.state().applied(), [&](EntryIndex entry) {
    storage::add_run(named, {raft::Index(entry.value), raft::Index(entry.value)});
  });
  return named;
}

storage::IndexRuns Snapshots::snapshot_entries() const {
  IndexRanges settled = unreferenced_.by_state;
  settled.add(unreferenced_.by_written);
  storage::IndexRuns others;
  for (const EntryRange& range : settled.take_below(UINT64_MAX))
    others.push_back({range.first, range.last});
  const raft::Index applied(replica_.state().applied().value);
  return storage::union_of(storage::union_of(others, {{applied.next(), storage::highest_index}}),
                           named_entries());
}

bool Snapshots::is_due(BootTime now) const {
  if (replica_.state().applied().value <= last_.index.value) return false;
  const std::uint64_t due =
      std::min(std::max(4 * last_.bytes, config_.log_bytes_min), config_.log_bytes);
  return wanted_ > last_.index || log_bytes_ - last_.log_bytes >= due ||
         (last_.settled_since && now - last_.at >= config_.interval);
}

void Snapshots::write(const raft::Configuration& members, bool all_parts, BootTime now) {
  const raft::Index index(replica_.state().applied().value);
  if (checkpoints_.empty()) checkpoints_.emplace_back(last_.index.value, last_.log_bytes);
  last_ = {.index = index, .log_bytes = log_bytes_, .at = now, .writing = true};
  unreferenced_.by_written = std::exchange(unreferenced_.by_state, {});
  const raft::SnapshotMeta meta{index, applied_term_, members};
  let_parts_leave_memory(replica_.state(), members, store_.part_reader(group_));
  auto frozen = replica_.state().frozen_parts();
  if (!frozen) return write_parts(meta, replica_.state().take_parts(all_parts));
  // Serialize on the store's reader threads, so that the reactor is not blocked.
  store_.read_entries(group_, {}, [this, meta, frozen = std::move(frozen)](const auto&) {
    return [this, meta, parts = frozen()]() mutable { write_parts(meta, std::move(parts)); };
  });
}

void Snapshots::write_parts(const raft::SnapshotMeta& meta, std::vector<StatePart> parts) {
  if (std::exchange(was_reset_, false)) delete_stored_parts(parts);
  for (const StatePart& part : parts)
    last_.bytes += part.key.size() + (part.octets ? part.octets->size() : 0);
  // Capturing `this` is safe: a group is neither replaced nor restored while it writes a snapshot.
  store_.write_snapshot(group_, meta, std::move(parts), [this] { on_durable(); });
}

// A snapshot holds only changes, and a new state does not know the parts of the old one.
void Snapshots::delete_stored_parts(std::vector<StatePart>& parts) const {
  std::set<std::string> stale = store_.part_keys(group_);
  for (const StatePart& part : parts)
    stale.erase(part.key);
  for (const std::string& key : stale)
    parts.push_back({key, std::nullopt});
}

void Snapshots::on_durable() {
  last_.writing = false;
  last_.log_is_due = true;
  replica_.state().on_snapshot_durable();
  unreferenced_.by_durable.add(std::exchange(unreferenced_.by_written, {}));
  checkpoints_.emplace_back(last_.index.value, last_.log_bytes);
  compact();
}

// An idle group writes no further snapshot that would compact the log covered by the last one. In a
// busy group a follower keeps its log: if it becomes leader, it needs that log for members that
// were briefly unreachable.
void Snapshots::compact_quiet_log() {
  last_.log_is_due = false;
  if (checkpoints_.empty()) return;
  if (!readers_().leads) {
    if (log_bytes_ - last_.log_bytes > quiet_log_bytes) return;
    checkpoints_.erase(checkpoints_.begin(), std::prev(checkpoints_.end()));
  }
  compact();
}

// A leader keeps the log back to its slowest follower, up to a byte limit; followers further behind
// get the snapshot. A follower keeps everything after the previous snapshot.
void Snapshots::compact() {
  const LogReaders readers = readers_();
  const std::uint64_t snapshot = checkpoints_.back().first;
  std::uint64_t unwanted = snapshot;  // the highest index that nobody needs as log
  // A member that is unreachable or is receiving a snapshot can resume from the log if enough of it
  // is kept.
  for (const raft::MemberProgress& member : readers.followers)
    unwanted =
        member.recently_active && !member.in_snapshot ? std::min(unwanted, member.match.value) : 0;
  if (!readers.leads && checkpoints_.size() > 1)
    unwanted = checkpoints_[checkpoints_.size() - 2].first;
  const std::uint64_t retained =
      std::min(config_.retain_bytes, config_.retain_bytes_in_all / readers.groups);
  while (checkpoints_.back().second - checkpoints_.front().second > retained)
    checkpoints_.pop_front();
  const raft::Index first(std::clamp(unwanted, checkpoints_.front().first, snapshot) + 1);
  if (first > store_.first(group_)) store_.compact(group_, first);
  delete_below_log();
}

void Snapshots::delete_below_log() {
  const auto ranges = unreferenced_.by_durable.take_below(store_.first(group_).value);
  if (!ranges.empty()) store_.delete_entries(group_, ranges);
}

}  // namespace warren::raft_group
