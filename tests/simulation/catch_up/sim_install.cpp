#include "tests/simulation/catch_up/sim_install.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "tests/simulation/cluster.h"

namespace warren::simulation {

void SimInstall::take(SimPart part, Taken done) {
  process_.lanes().of(id_).reactor().post([this, part = std::move(part), done = std::move(done)] {
    done_ = done;
    // A node of 0.5.0 gets such a part if it has just been rolled back.
    if (part.cluster_id && process_.catches_up_as_released()) return answer(false);
    if (!part.snapshot) return stage(part);
    if ((!is_installing_ && !begin(part)) || has_lost_entries()) return answer(false);
    put(part);
    part.state ? commit(part) : when_room();
  });
}

// The server notices the end of a stream only when it asks for the next part.
void SimInstall::end() {
  process_.lanes().of(id_).reactor().post([this] {
    has_ended_ = true;
    if (!done_) cancel();
  });
}

raft_group::Group* SimInstall::find_group() {
  cluster::Lane& lane = process_.lanes().of(id_);
  return lane.wake().groups().find_as(id_, member_, lane.reactor().now());
}

void SimInstall::stage(const SimPart& part) {
  raft_group::Group* group = find_group();
  if (group == nullptr) return answer(false);
  SimStore& store = process_.store(id_);
  const auto before = store.staged(raft_group::raft_id(id_));
  const bool may_stage = group->may_stage(part.term, *part.cluster_id, part.after);
  Tally& tally = cluster_.world.tally;
  if (before && before->cluster_id != part.cluster_id)
    ++tally["staged entries meet a forced recovery"];
  if (part.after > std::max(group->applied(), before ? before->through : raft::Index()))
    ++tally["part would leave a gap"];
  if (!may_stage) return answer(false);
  if (before && !part.entries.empty() && part.after < before->through)
    ++tally["part overlaps staged entries"];
  store.stage(raft_group::raft_id(id_), {part.through, part.cluster_id}, group->applied(),
              part.entries, cluster_.world.now());
  when_room();
}

bool SimInstall::begin(const SimPart& part) {
  raft_group::Group* group = find_group();
  if (group == nullptr) return false;
  applied_ = group->applied();
  if (!part.cluster_id && applied_ < part.after) return false;
  const auto staged = process_.store(id_).staged(raft_group::raft_id(id_));
  if (part.cluster_id && !staged && applied_ < part.snapshot->index)
    ++cluster_.world.tally["state arrives without its entries"];
  return is_installing_ = group->begin_install(*part.snapshot, part.cluster_id);
}

void SimInstall::put(const SimPart& part) {
  if (part.entries.empty()) return;
  SimStore& store = process_.store(id_);
  store.stage(raft_group::raft_id(id_), {part.entries.back().index, part.cluster_id}, applied_,
              part.entries, cluster_.world.now());
  had_entries_ = store.staged(raft_group::raft_id(id_)).has_value();
}

bool SimInstall::has_lost_entries() {
  const bool has_entries = process_.store(id_).staged(raft_group::raft_id(id_)).has_value();
  return std::exchange(had_entries_, has_entries) && !has_entries;
}

void SimInstall::when_room() {
  if (!cluster_.world.chance(100)) return answer(true);
  SimStore& store = process_.store(id_);
  store.when_durable([this, &store] { store.later([this] { answer(true); }); });
}

void SimInstall::commit(const SimPart& last) {
  World& world = cluster_.world;
  SimStore& store = process_.store(id_);
  const raft::GroupId id = raft_group::raft_id(id_);
  ++world.tally["snapshot installed"];
  if (last.snapshot->index <= applied_)
    ++world.tally["suspended replica repaired"];
  else if (const auto& staged = store.visible().at(id).staged)
    cluster_.catch_up.on_commit(process_.node(), id_, *staged, last.snapshot->index,
                                last.cluster_id);
  is_installing_ = false;
  raft_group::Group* group = process_.lanes().of(id_).groups().find(id_);
  store.install(id, *last.snapshot, *last.state, applied_,
                [this, group, meta = *last.snapshot] { finish(*group, meta); });
}

// A follower that dies with the snapshot on its disk leaves the leader with a failed call. If it
// dies before it has loaded the state, its Raft message about the snapshot is not sent either.
void SimInstall::finish(raft_group::Group& group, const raft::SnapshotMeta& meta) {
  World& world = cluster_.world;
  if (process_.node() == cluster_.victims.after_install && world.chance(500))
    crash("crash after a snapshot in an idle group");
  else if (world.faulty && world.chance(50))
    crash("crash while a snapshot is loaded");
  group.load_install(meta, [this, &world, &group, meta](auto state) {
    group.finish_install(meta, std::move(state), process_.lanes().of(id_).reactor().now());
    world.note(fmt::format("node {} has installed snapshot {} of group {}", process_.node(),
                           meta.index.value, id_));
    cluster_.catch_up.on_installed(process_.node(), id_, group.replica(),
                                   process_.store(id_).visible().at(raft_group::raft_id(id_)));
    const bool dies = world.faulty && world.chance(100);
    if (dies) crash("crash after a snapshot was installed");
    answer(!dies);
  });
}

void SimInstall::crash(const char* rare_case) {
  ++cluster_.world.tally[rare_case];
  cluster_.crash_soon(process_.node(), 0, cluster_.world.draw(1'000, 500'000));
}

void SimInstall::answer(bool is_good) {
  if (!is_good || has_ended_) cancel();
  std::exchange(done_, nullptr)(is_good);
}

void SimInstall::cancel() {
  if (!std::exchange(is_installing_, false)) return;
  ++cluster_.world.tally["install cancelled"];
  process_.lanes().of(id_).wake().groups().find(id_)->cancel_install();
}

}  // namespace warren::simulation
