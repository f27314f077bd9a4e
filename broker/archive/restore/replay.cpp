#include "broker/archive/restore/replay.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "broker/archive/format/names.h"
#include "storage/index_runs.h"

namespace warren::archive {

Replay::Replay(bucket::Bucket& bucket, const Moment& moment, const OnProgress& on_progress)
    : reader_(bucket),
      moment_(moment),
      on_progress_(on_progress),
      through_(moment.positions.size()) {}

Result<Replay> Replay::plan(bucket::Bucket& bucket, const Moment& moment,
                            const OnProgress& on_progress) {
  Replay replay(bucket, moment, on_progress);
  for (raft::GroupId group; group.value < moment.positions.size(); group = group.next()) {
    replay.objects_of(group).groups.push_back(group);
    if (const auto listed = replay.list_state_and_base(group); !listed)
      return std::unexpected(listed.error());
  }
  if (const auto listed = replay.list_log(); !listed) return std::unexpected(listed.error());
  return replay;
}

const proto::ArchivedGroup& Replay::head(raft::GroupId group) const {
  return moment_.record->groups(static_cast<int>(group.value));
}

Replay::Objects& Replay::objects_of(raft::GroupId group) {
  return group.value == catalog_group_id.value ? catalog_objects_ : queue_objects_;
}

void Replay::add(raft::GroupId group, const bucket::ObjectInfo& object) {
  objects_of(group).in_order.push_back(object);
  ++progress_.total_objects;
  progress_.total_bytes += object.bytes;
}

Result<void> Replay::list_state_and_base(raft::GroupId group) {
  const proto::ArchivedState& state = head(group).state();
  DataName next{DataName::Kind::state, group, state.number()};
  Result<void> listed;
  if (state.objects() > 0)
    listed = reader_.list(next.prefix_in(moment_.timeline), "", [&](const auto& object) {
      if (object.name != next.in(moment_.timeline)) return true;
      add(group, object);
      return ++next.ordinal < state.objects();
    });
  if (listed && next.ordinal < state.objects())
    return std::unexpected(damaged_object(next.in(moment_.timeline), "is missing"));
  if (!listed || head(group).base().through() == 0) return listed;
  const DataName base{DataName::Kind::base, group, head(group).base().number()};
  return reader_.list(base.prefix_in(moment_.timeline), "", [&](const auto& object) {
    if (DataName::parse(moment_.timeline, object.name)) add(group, object);
    return true;
  });
}

// Quiet groups have short ranges of numbers far in the past, so only those are listed.
Result<void> Replay::list_log() {
  std::vector<storage::IndexRuns> own(through_.size());
  storage::IndexRuns shared;
  for (raft::GroupId group; group.value < own.size(); group = group.next()) {
    if (const Number from = head(group).base().log_from(); from != 0)
      own[group.value] = {{raft::Index(from), raft::Index(head(group).log_to())}};
    if (group.value != catalog_group_id.value) shared = storage::union_of(shared, own[group.value]);
  }
  for (const storage::IndexRange& numbers : storage::union_of(shared, own.front())) {
    const auto visit = [&](const bucket::ObjectInfo& object) {
      const auto name = DataName::parse(moment_.timeline, object.name);
      if (!name) return true;
      const raft::Index number(name->number);
      if (number > numbers.last) return false;
      const bool is_shared = name->group == DataName::shared;
      if ((is_shared || name->group.value < own.size()) &&
          storage::first_above(is_shared ? shared : own[name->group.value], number.previous()) ==
              number)
        add(name->group, object);
      return true;
    };
    const DataName before{DataName::Kind::log, DataName::shared, numbers.first.value - 1, 0,
                          UINT32_MAX};
    auto listed =
        reader_.list(before.prefix_in(moment_.timeline), before.in(moment_.timeline), visit);
    if (!listed) return listed;
  }
  return {};
}

Result<void> Replay::read(const Objects& objects, ReplayTarget& target) {
  const auto take_object = [&](const bucket::ObjectInfo& object, const std::string& bytes) {
    ++progress_.objects;
    progress_.bytes += object.bytes;
    Result<void> taken = take(object.name, bytes, target);
    if (taken && !on_progress_(progress_))
      taken = fail(ReplyCode::connection_forced, "stopped before the archive was read");
    return taken;
  };
  if (auto done = reader_.get_all(objects.in_order, take_object); !done) return done;
  for (const raft::GroupId group : objects.groups) {
    const raft::Index through = through_[group.value];
    if (through >= moment_.positions[group.value]) continue;
    const proto::ArchivedBase& base = head(group).base();
    const DataName place{
        through.value < base.through() ? DataName::Kind::base : DataName::Kind::log, group,
        base.number()};
    return std::unexpected(
        damaged_object(fmt::format("with entry {} of group {}", through.value + 1, group.value),
                       "is missing under " + place.prefix_in(moment_.timeline)));
  }
  return {};
}

Result<void> Replay::take(const std::string& name, const std::string& bytes, ReplayTarget& target) {
  if (const auto parsed = DataName::parse(moment_.timeline, name);
      parsed && parsed->kind == DataName::Kind::state) {
    auto parts = decode_parts(name, bytes);
    if (!parts) return std::unexpected(parts.error());
    target.put_parts(parsed->group, *std::move(parts));
    return {};
  }
  auto runs = decode_runs(name, bytes);
  if (!runs) return std::unexpected(runs.error());
  for (Run& run : *runs)
    if (run.head.group.value < through_.size()) take(std::move(run), target);
  return {};
}

// The archive also has runs of jobs that were given up. All runs hold committed entries, so any one
// serves that leaves no gap, and has what the state names.
void Replay::take(Run run, ReplayTarget& target) {
  const raft::GroupId group = run.head.group;
  const proto::ArchivedState& state = head(group).state();
  const raft::Index before = through_[group.value], state_index(state.index());
  const raft::Index through = std::min(run.head.through, moment_.positions[group.value]);
  if (run.head.after > before || through <= before || run.head.exact_from > state_index) return;
  through_[group.value] = through;
  std::vector<raft::Entry> stored, log;
  for (raft::Entry& entry : run.entries)
    if (entry.index > before && entry.index <= through)
      (entry.index <= state_index ? stored : log).push_back(std::move(entry));
  if (!stored.empty()) target.put_stored(group, std::move(stored));
  if (before < state_index && through >= state_index)
    target.commit_state(group, {state_index, raft::Term(state.term()), {}});
  if (!log.empty()) target.append(group, std::move(log));
}

}  // namespace warren::archive
