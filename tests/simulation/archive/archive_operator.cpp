#include "tests/simulation/archive/archive_operator.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/archive/archiver.h"

namespace warren::simulation {

using namespace std::chrono_literals;

namespace {
constexpr Milliseconds archive_recovery_time = 60s;
}  // namespace

// A late start finds logs that no longer reach back.
ArchiveOperator::ArchiveOperator(Cluster& cluster, const Workload& workload, Scenario scenario)
    : cluster_(cluster), world_(cluster.world), keep_(world_.draw(2'000, 6'000)), bucket_(world_) {
  configure(scenario);
  cluster.committed_logs.emplace(world_);
  cluster.open_bucket = std::bind_front(&SimBucket::connect, &bucket_);
  checker_.emplace(cluster, workload, bucket_, keep_);
  world_.after(Milliseconds(world_.draw(200, world_.chance(300) ? 4'000 : 400)),
               [this] { step(); });
}

// Small bounds, so that a few seconds of load need states and bases of several objects.
void ArchiveOperator::configure(Scenario scenario) {
  cluster_.archive_config = {
      .object_bytes = world_.draw(1, 16) << 10,
      .log_uploads = world_.draw(1, 6),
      .copy_uploads = world_.draw(1, 3),
      .shared_run_bytes = world_.draw(0, 4) << 10,
      .request_bytes = 128,
      .state_after_bytes = world_.draw(4, 64) << 10,
      .base_after_bytes = world_.draw(16, 256) << 10,
      .idle_cut_period = Milliseconds(world_.draw(2'000, 10'000)),
      .job_time = Milliseconds(world_.draw(30, world_.chance(300) ? 2'000 : 150)),
      .claim_period = Milliseconds(world_.draw(2'000, 20'000)),
      .shortest_keep = keep_,
      .on_pause = std::bind_front(&ArchiveOperator::on_hold, this)};
  raft_group::SnapshotConfig& snapshots = cluster_.config.lanes.groups.snapshots;
  snapshots.archive_factor = world_.draw(1, 16);
  if (scenario != Scenario::long_bucket_outage) return;
  // About 4 s of the load. A log that is lost between two records allows no moment at all.
  snapshots.log_bytes = 16u << 10;
  snapshots.retain_bytes = 24u << 10;
  snapshots.archive_factor = 6;
  snapshots.retain_bytes_per_message = 0;
}

// A request may be lost with its node, so the status decides what to do.
void ArchiveOperator::step() {
  world_.after(Milliseconds(world_.draw(300, 1'200)), [this] { step(); });
  if (world_.faulty && world_.chance(150)) bucket_.begin_trouble(1s);
  if (world_.faulty && !bucket_.is_away() && world_.chance(40))
    bucket_.begin_outage(Milliseconds(world_.draw(100, world_.chance(300) ? 12'000 : 2'000)));
  const std::vector<NodeId> nodes = cluster_.serving();
  if (nodes.empty()) return;
  archive::Archiver& archiver =
      cluster_.process(nodes[world_.draw(0, nodes.size() - 1)])->archiver();
  const archive::Status status = archiver.status();
  if (status.state == archive::Status::State::halted)
    return world_.violation("the archive has halted: " + status.problem);
  if (status.problem.contains("were deleted"))
    return world_.violation("the audit misses objects: " + status.problem);
  if (status.state == archive::Status::State::off || (world_.faulty && world_.chance(30))) {
    world_.note("the archive is started");
    archiver.start_archive({"file:/simulated", keep_, Milliseconds(world_.draw(100, 500))},
                           [](const auto&) {});
  } else if (world_.faulty && world_.chance(20)) {
    world_.note("the archive is stopped");
    archiver.stop_archive([](const auto&) {});
  }
}

// A reactor's turn may be 20 ms late.
void ArchiveOperator::on_hold(BootTime lasted) {
  if (lasted > cluster_.archive_config.longest_hold + 50ms)
    world_.violation(fmt::format("commits are held for {} ms", lasted / 1ms));
  const auto leads = [this](NodeId node) {
    return cluster_.process(node)->status(GroupId(1)).value_or(raft::Status()).is_leader;
  };
  if (std::ranges::count_if(cluster_.serving(), leads) > 1)
    ++world_.tally["hold beside a deposed leader"];
}

std::string ArchiveOperator::why_not_current(const std::vector<raft::Index>& ends) {
  for (const NodeId node : cluster_.serving()) {
    const archive::Status status = cluster_.process(node)->archiver().status();
    if (status.state != archive::Status::State::current || !status.problem.empty())
      return fmt::format("node {} reports a lag of {} ms and the problem '{}'", node, status.lag_ms,
                         status.problem);
    if (!checker_->is_kept(status.oldest_ms) || !checker_->is_kept(status.newest_ms))
      return fmt::format("node {} reports a moment that the bucket lacks", node);
  }
  return checker_->has_archived(ends) ? "" : "its newest moment lacks committed entries";
}

bool ArchiveOperator::await_current() {
  const std::vector<raft::Index> ends = cluster_.committed_logs->ends();
  for (const BootTime end = world_.now() + archive_recovery_time; !world_.failed(); wait(100ms)) {
    const std::string why = why_not_current(ends);
    if (why.empty()) return true;
    if (world_.now() > end) world_.violation("the archive does not become current: " + why);
  }
  return false;
}

BootTime ArchiveOperator::await_moment() {
  const BootTime began = world_.now();
  const WrittenMoment* newest = checker_->newest();
  while (lull_left_ > 0ms && world_.now() < began + 3s && !world_.failed() &&
         checker_->newest() == newest) {
    wait(50ms);
    lull_left_ -= 50ms;
  }
  return world_.now() - began;
}

void ArchiveOperator::check_recovery() {
  if (await_current()) checker_->check_restores();
}

// The log is compacted only after a snapshot, and only at the index of an earlier one.
void ArchiveOperator::check_kept_log(Process& process, GroupId group) {
  const raft_group::SnapshotConfig& limits = cluster_.config.lanes.groups.snapshots;
  const GroupDisk& disk = process.store(group).visible().at(raft_group::raft_id(group));
  std::uint64_t bytes = 0;
  for (const auto& [index, entry] : disk.entries)
    if (index >= disk.first && disk.snapshot && index <= disk.snapshot->index)
      bytes += raft::uncompressed_size(entry);
  if (bytes > limits.archive_factor * limits.retain_bytes + 2 * limits.log_bytes + (32u << 10))
    world_.violation(fmt::format("node {} keeps {} bytes of group {}'s log for the archive",
                                 process.node(), bytes, group));
}

void ArchiveOperator::play_long_outage() {
  if (!await_current()) return;
  const std::uint64_t confirmed = cluster_.checkers.confirmed();
  bucket_.begin_outage(12s);
  for (int step = 0; step < 23 && !world_.failed(); ++step) {
    wait(500ms);
    for (const NodeId node : cluster_.serving())
      check_kept_log(*cluster_.process(node), GroupId(1));
  }
  if (cluster_.checkers.confirmed() < confirmed + 500)
    world_.violation("the clients wait for the bucket");
  for (const NodeId node : cluster_.serving())
    if (const archive::Status status = cluster_.process(node)->archiver().status();
        status.state != archive::Status::State::behind || status.problem.empty())
      world_.violation(fmt::format("node {} does not report the bucket's outage", node));
  ++world_.tally["long bucket outage"];
  check_recovery();
}

// The leader hands over, but hears nothing of the next term. A change of the catalog causes a cut.
void ArchiveOperator::play_deposed_leader() {
  const GroupId group(1);
  for (int round = 0; round < 12 && await_current(); ++round) {
    Process* leader = cluster_.leader_of(group);
    if (leader == nullptr) continue;
    cluster_.intercept = [group, led = *leader->status(group)](const raft::Message& message) {
      return message.group.value == group.value && message.to == led.leader &&
             message.term > led.term;
    };
    cluster_.hand_over(group);
    catalog::Bind binding{"/", "amq.direct", "q0"};
    binding.routing_key = fmt::format("deposed {}", round);
    leader->definitions(0).define(binding, [](const auto&) {});
    wait(1s);
    cluster_.intercept = nullptr;
    wait(500ms);
  }
}

// One leader learns of each hold late, and appends entries while the others already hold.
void ArchiveOperator::play_slow_holds() {
  world_.faulty = true;
  for (int step = 0; step < 80 && !world_.failed(); ++step, wait(100ms)) {
    const Process* coordinator = cluster_.leader_of(catalog_group_id);
    for (GroupId group(1); coordinator != nullptr && group.value <= cluster_.groups; ++group) {
      const Process* leader = cluster_.leader_of(group);
      if (leader == nullptr || leader == coordinator) continue;
      world_.slow_down(coordinator->node(), leader->node(), 100ms);
      break;
    }
  }
}

// The node gets a job that cannot end, and then hands its groups over. It does not coordinate,
// because a new coordinator would forget that job.
void ArchiveOperator::play_hanging_upload() {
  if (!await_current()) return;
  const Process* coordinator = cluster_.leader_of(catalog_group_id);
  for (GroupId group(1); group.value <= cluster_.groups; ++group) {
    const Process* leader = cluster_.leader_of(group);
    if (leader == nullptr || leader == coordinator) continue;
    ++world_.tally["upload's reads hang"];
    Machine& machine = cluster_.machine(leader->node());
    for (SimStore& store : machine.stores)
      store.hang_reads([this, since = world_.now()] { return world_.now() - since; });
    wait(2s);
    const std::vector<raft::Index> ends = cluster_.committed_logs->ends();
    for (int step = 0; step < 300 && !checker_->has_archived(ends); ++step)
      wait(100ms);
    if (!checker_->has_archived(ends))
      world_.violation(fmt::format("the archive waits for the disk of node {}", leader->node()));
    for (SimStore& store : machine.stores)
      store.resume_reads();
    return;
  }
}

}  // namespace warren::simulation
