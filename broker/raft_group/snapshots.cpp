#include "broker/raft_group/snapshots.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

namespace warren::raft_group {

namespace {

constexpr std::uint64_t quiet_log_bytes = 64u << 10;  // a group is idle up to this much new log
// Each run of settled entries in a long log takes memory until it is deleted.
constexpr std::size_t most_kept_settled_runs = 256u << 10;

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
  std::unique_ptr<GroupState> state = replica_.make_state();
  Result<void> loaded = load(meta, *state);
  if (loaded) adopt(meta, std::move(state));
  return loaded;
}

Result<void> Snapshots::load(const raft::SnapshotMeta& meta, GroupState& state) const {
  let_parts_leave_memory(state, meta.configuration, store_.part_reader(group_));
  const Result<void> loaded = store_.load_snapshot(
      group_,
      [&](const std::string& key, const std::string& bytes) { return state.restore(key, bytes); });
  return loaded ? state.on_restored() : loaded;
}

std::unique_ptr<GroupState> Snapshots::adopt(const raft::SnapshotMeta& meta,
                                             std::unique_ptr<GroupState> state) {
  std::unique_ptr<GroupState> former = replica_.replace_state(std::move(state));
  was_reset_ = false;
  unreferenced_ = {};
  kept_.restart(meta.index, log_bytes_);
  applied_term_ = meta.term;
  last_.index = meta.index;
  last_.log_bytes = log_bytes_;
  sweep_ = {raft::Index(), meta.index};
  sweep();
  delete_below_log();
  return former;
}

// Entries were settled while the replica was away. Also, a crash may have lost the deletion after a
// compaction, and an idle group writes no snapshot that would repeat it.
void Snapshots::sweep() {
  if (sweep_.done >= sweep_.end) return;
  const Window window = snapshot_entries(sweep_.done, sweep_.end);
  for (const storage::IndexRange& run :
       storage::difference_of({{sweep_.done.next(), window.through}}, window.entries))
    unreferenced_.by_durable.add(run.first.value, run.last.value);
  sweep_.done = window.through;
}

void Snapshots::reset(raft::Index through) {
  replica_.replace_state(replica_.make_state());
  if (through != raft::Index()) unreferenced_.by_state.add(1, through.value);
  sweep_ = {};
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

void Snapshots::on_archived(std::optional<raft::Index> archived) {
  last_.log_is_due |= std::exchange(archived_, archived) != archived;
}

void Snapshots::tick(const raft::Status& status, BootTime now) {
  sweep();
  delete_below_log();
  if (last_.writing) return;
  // An idle group writes no further snapshot that would compact the log covered by the last one.
  if (last_.log_is_due && now - std::max(last_.at, compacted_at_) >= config_.follower_patience) {
    compacted_at_ = now;
    compact(log_bytes_since() <= quiet_log_bytes);
    last_.log_is_due =
        kept_.needed_from() != raft::Index() || archived_.value_or(last_.index) < last_.index;
  }
  if (!status.configuration_committed) return;
  // A rewrite request may predate this replica, which may not have applied anything yet.
  const bool all_parts = last_.index != raft::Index() && store_.take_rewrite_request(group_);
  if (all_parts || is_due(now)) write(status.configuration, all_parts, now);
}

storage::IndexRuns Snapshots::named_entries(raft::Index after, std::size_t most) const {
  storage::IndexRuns named;
  replica_.for_each_named(EntryIndex(after.value), [&](EntryIndex entry) {
    storage::add_run(named, {raft::Index(entry.value), raft::Index(entry.value)});
    return --most > 0;
  });
  return named;
}

Snapshots::Window Snapshots::snapshot_entries(raft::Index after, raft::Index limit) const {
  const storage::IndexRuns named = named_entries(after, config_.entries_at_once);
  const storage::IndexRange window{after.next(),
                                   named.empty() ? limit : std::min(limit, named.back().last)};
  const raft::Index applied(replica_.state().applied().value);
  const storage::IndexRuns unapplied{{applied.next(), storage::highest_index}};
  const storage::IndexRuns settled = storage::union_of(unreferenced_.by_state.within(window),
                                                       unreferenced_.by_written.within(window));
  return {storage::union_of(
              settled, storage::intersection_of(storage::union_of(named, unapplied), {window})),
          window.last};
}

bool Snapshots::is_due(BootTime now) const {
  if (replica_.state().applied().value <= last_.index.value) return false;
  const std::uint64_t due =
      std::min(std::max(4 * last_.bytes, config_.log_bytes_min), config_.log_bytes);
  if (wanted_ > last_.index) return true;
  const bool frees_log = log_bytes_ - last_.log_bytes >= due ||
                         (last_.settled_since && now - last_.at >= config_.interval);
  return frees_log && (!replica_.defers_snapshots() || store_.is_short_of_space());
}

void Snapshots::write(const raft::Configuration& members, bool all_parts, BootTime now) {
  const raft::Index index(replica_.state().applied().value);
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
  kept_.on_snapshot(last_.index, last_.log_bytes);
  compact(false);
}

void Snapshots::compact(bool is_idle) {
  LogReaders readers = readers_();
  readers.archived = archived_;
  KeptLog::Limits limits{
      .short_log = std::min(config_.retain_bytes, config_.retain_bytes_in_all / readers.groups),
      .is_idle = is_idle};
  limits.archive_log = config_.archive_factor * limits.short_log;
  if (!store_.is_short_of_space() && unreferenced_.by_durable.size() < most_kept_settled_runs)
    limits.long_log =
        std::max(limits.short_log, config_.retain_bytes_per_message * replica_.stored_messages());
  const raft::Index first = kept_.plan(readers, limits);
  if (first > store_.first(group_)) store_.compact(group_, first);
  delete_below_log();
}

void Snapshots::delete_below_log() {
  if (unreferenced_.by_durable.empty()) return;
  const auto ranges =
      unreferenced_.by_durable.take_below(store_.first(group_).value, config_.entries_at_once);
  if (!ranges.empty()) store_.delete_entries(group_, ranges);
}

}  // namespace warren::raft_group
