#include "tests/simulation/catch_up/sim_transfer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "tests/simulation/cluster.h"

namespace warren::simulation {

namespace {
// A sender gives up a part that takes longer, although it may still arrive.
constexpr Milliseconds part_patience{1000};
}  // namespace

SimTransfer::SimTransfer(Cluster& cluster, NodeId self, peers::SnapshotJob job,
                         std::function<void()> ended)
    : cluster_(cluster),
      world_(cluster.world),
      self_(self),
      job_(std::move(job)),
      ended_(std::move(ended)) {}

// The follower learns of the end after the last part, and sometimes much later.
SimTransfer::~SimTransfer() {
  const Milliseconds delay(world_.faulty && world_.chance(100) ? world_.draw(1, 1'500) : 1);
  world_.at(std::max(world_.now(), arrives_at_) + delay, [install = install_] {
    if (const auto open = install.lock()) open->end();
  });
}

void SimTransfer::later(std::uint64_t us, Step step) {
  world_.after_us(us, [weak = weak_from_this(), step = std::move(step)] {
    if (const auto alive = weak.lock()) step();
  });
}

void SimTransfer::ask(std::function<void(peers::SnapshotSource&)> question, Step then) {
  job_.with_source([this, weak = weak_from_this(), question = std::move(question),
                    then = std::move(then)](peers::SnapshotSource* source) {
    const auto alive = weak.lock();
    if (!alive) return;
    if (source == nullptr) return finish(false);
    question(*source);
    // The sender's thread is sometimes slow, and the answer is then out of date.
    later(world_.draw(20, world_.faulty && world_.chance(30) ? 600'000 : 500), then);
  });
}

// A replica is not removed while it sends a snapshot.
const GroupDisk& SimTransfer::disk() const {
  return cluster_.process(self_)->store(job_.group).durable().at(raft_group::raft_id(job_.group));
}

void SimTransfer::start() {
  ask([this](peers::SnapshotSource& source) { start_ = source.start(); }, [this] { open(); });
}

void SimTransfer::open() {
  Process* follower = cluster_.process(target());
  if (!start_ || !disk().snapshot || follower == nullptr) return finish(false);
  if (cluster_.process(self_)->catches_up_as_released()) {
    ++world_.tally["snapshot from 0.5.0"];
    start_ = {.state_only = start_->state_only};
  } else if (!start_->cluster_id) {
    ++world_.tally["snapshot for 0.5.0"];
  }
  sent_ = start_->held;
  world_.note(fmt::format("node {} sends group {} to node {}, without entries up to {}", self_,
                          job_.group, target(), sent_.value));
  const auto install = std::make_shared<SimInstall>(cluster_, *follower, job_.group, job_.to);
  follower->keep(install);
  install_ = install;
  sent_at_ = world_.now();
  if (start_->cluster_id && !start_->state_only) {
    cluster_.catch_up.on_transfer(job_, sent_);
    send({}, [this] { stage_entries(); });
  } else if (!start_->state_only && !cluster_.process(self_)->catches_up_as_released()) {
    ask([](peers::SnapshotSource& source) { source.keep_log(); }, [this] { send_state(); });
  } else {
    send_state();
  }
  watch();
}

void SimTransfer::stage_entries() {
  const raft::Index newest = disk().snapshot->index;
  if (newest > sent_) return send_entries(newest, [this] { stage_entries(); });
  if (newest < sent_) {
    ++world_.tally["follower is ahead of the leader's snapshot"];
    return ask([this](peers::SnapshotSource& source) { source.provide(sent_); },
               [this] { finish(false); });
  }
  const auto keep_log = [this](peers::SnapshotSource& source) {
    source.keep_log();
    log_kept_since_ = world_.now();
  };
  ask(keep_log, [this] { disk().snapshot->index == sent_ ? send_state() : stage_entries(); });
}

// A sender of 0.5.0 lists nothing: it sends whatever its store has.
void SimTransfer::send_entries(raft::Index limit, const Step& then) {
  if (sent_ >= limit) return then();
  const Step again = [this, limit, then] { send_entries(limit, then); };
  if (cluster_.process(self_)->catches_up_as_released()) window_ = {{{sent_.next(), limit}}, limit};
  if (sent_ < window_.through) return send_batch(again);
  const auto list = [this, limit](peers::SnapshotSource& source) {
    window_ = source.list(sent_, limit);
    if (window_.through < limit) ++world_.tally["entries listed in several windows"];
  };
  ask(list, again);
}

void SimTransfer::send_batch(Step then) {
  SimPart part{.through = sent_};
  storage::IndexRuns absent;
  const std::uint64_t most = world_.draw(1, 16);
  auto next = storage::first_above(window_.entries, sent_);
  for (; next && part.entries.size() < most; next = storage::first_above(window_.entries, *next)) {
    if (const auto found = disk().entries.find(*next); found != disk().entries.end())
      part.entries.push_back(found->second);
    else
      storage::add_run(absent, {*next, *next});
    part.through = *next;
  }
  if (!next) part.through = window_.through;
  if (absent.empty() || cluster_.process(self_)->catches_up_as_released())
    return send(std::move(part), std::move(then));
  ++world_.tally["listed entry is deleted before it is sent"];
  // A new leader may still have to apply what has settled the entry.
  const auto lacks = std::make_shared<bool>();
  ask([absent, lacks](peers::SnapshotSource& source) { *lacks = !source.required(absent).empty(); },
      [this, lacks, part, then] { *lacks ? finish(false) : send(part, then); });
}

void SimTransfer::send_state() {
  snapshot_ = disk().snapshot;
  if (start_->state_only) sent_ = snapshot_->index;
  const Step send_last = [this, state = disk().parts] {
    send({.state = state}, [this] { finish(true); });
  };
  // A large state takes its time, and the leader writes further snapshots meanwhile.
  const std::uint64_t us = world_.draw(100, world_.chance(500) ? 300'000 : 5'000);
  send({}, [this, us, send_last] {
    later(us, [this, send_last] { send_entries(snapshot_->index, send_last); });
  });
}

void SimTransfer::send(SimPart part, Step then) {
  part.term = job_.term;
  part.cluster_id = start_->cluster_id;
  part.snapshot = snapshot_;
  part.after = sent_;
  sent_ = std::max(sent_, part.through);
  sent_at_ = world_.now();
  arrives_at_ =
      sent_at_ + std::chrono::microseconds(world_.latency_us(self_, target()) + disturb());
  const auto taken = [this, weak = weak_from_this(), then = std::move(then)](bool is_good) {
    if (weak.expired()) return;
    later(world_.latency_us(target(), self_),
          [this, is_good, then] { is_good ? then() : finish(false); });
  };
  world_.at(arrives_at_, [&world = world_, from = self_, to = target(), install = install_,
                          part = std::move(part), taken] {
    if (const auto open = install.lock(); open && world.reaches(from, to)) open->take(part, taken);
  });
}

// Returns by how many microseconds the part is delayed.
std::uint64_t SimTransfer::disturb() {
  if (!world_.faulty || !world_.chance(snapshot_ ? 120 : 40)) return 0;
  switch (world_.draw(0, 5)) {
    case 0:
      ++world_.tally["follower crashes within a transfer"];
      cluster_.crash_soon(target(), world_.draw(0, 5'000), world_.draw(1'000, 4'000'000));
      return 0;
    case 1:
      ++world_.tally["leader crashes within a transfer"];
      cluster_.crash_soon(self_, world_.draw(0, 5'000), world_.draw(1'000, 1'000'000));
      return world_.draw(0, 1'000'000);
    case 2:
      ++world_.tally["snapshot stream breaks"];
      later(world_.draw(0, 2'000), [this] { finish(false); });
      return world_.draw(0, 300'000);
    case 3:
      later(0, [this] { cluster_.hand_over(job_.group); });
      return world_.draw(0, 300'000);
    case 4:  // as when the replica starts to abstain
      if (Process* follower = cluster_.process(target()))
        follower->store(job_.group).discard_staged(raft_group::raft_id(job_.group));
      return 0;
    default:
      ++world_.tally["part arrives very late"];
      return world_.draw(500'000, 2'500'000);
  }
}

void SimTransfer::watch() {
  if (install_.expired() || !world_.connected(self_, target()) ||
      world_.now() - sent_at_ > part_patience)
    return finish(false);
  later(10'000, [this] { watch(); });
}

void SimTransfer::finish(bool is_installed) {
  if (is_installed && log_kept_since_)
    cluster_.catch_up.on_transferred(self_, job_, snapshot_->index, *log_kept_since_);
  job_.sent(is_installed ? snapshot_->index : raft::Index(), is_installed);
  ended_();
}

}  // namespace warren::simulation
