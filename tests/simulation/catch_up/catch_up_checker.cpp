#include "tests/simulation/catch_up/catch_up_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "tests/simulation/cluster.h"

namespace warren::simulation {

namespace {
// A leader forgets a follower's report after 2 s, and the report may have been late.
constexpr Milliseconds report_delay{500}, oldest_report = Milliseconds(2000) + report_delay;
// Without faults, a follower has continued from the log by then.
constexpr Milliseconds time_to_follow{1000};
}  // namespace

void CatchUpChecker::on_committed(GroupId group, const raft::Entry& entry) {
  committed_.try_emplace({group, entry.index}, entry);
}

void CatchUpChecker::on_transfer(const peers::SnapshotJob& job, raft::Index held) {
  World& world = cluster_.world;
  const NodeId node(job.to.node);
  const Disk& disks = cluster_.process(node)->store(job.group).visible();
  const auto disk = disks.find(raft_group::raft_id(job.group));
  const Transfer last = std::exchange(last_transfers_[{job.group, job.to}], Transfer{job.term});
  if (disk == disks.end() || disk->second.self != job.to) return;
  if (last.term == job.term && last.installed_at && !world.faulty &&
      world.now() < *last.installed_at + time_to_follow &&
      cluster_.down_since(node) < *last.installed_at)
    world.violation(fmt::format("node {} needs a second snapshot of group {}", node, job.group));
  if (held != raft::Index() && !disk->second.staged)
    ++world.tally["follower keeps its own entries"];
  if (!disk->second.staged || !disk->second.staged->cluster_id) return;
  if (last.term != job.term && held == disk->second.staged->through)
    ++world.tally["transfer resumed by another leader"];
  check_resumed(job, *disk->second.staged, held);
}

// The disk lists only what has survived its crashes.
void CatchUpChecker::check_resumed(const peers::SnapshotJob& job, const StagedOnDisk& staged,
                                   raft::Index held) {
  World& world = cluster_.world;
  const NodeId node(job.to.node);
  if (held == staged.through) ++world.tally["transfer resumed"];
  BootTime reported = world.now() - oldest_report;
  // The leader's RollbackGuard holds a process's last messages until the next process has started.
  if (cluster_.process(node)->wire().started() > reported)
    reported = std::min<BootTime>(reported, cluster_.down_since(node) - report_delay);
  const auto recent = staged.reached.upper_bound(reported);
  if (recent == staged.reached.begin() || cluster_.machine(node).lost_writes) return;
  const auto [time, through] = *std::prev(recent);
  if (time < cluster_.down_since(node)) ++world.tally["transfer resumed after a crash"];
  if (held < through)
    world.violation(fmt::format("node {} has staged group {} up to {}, but gets it again from {}",
                                node, job.group, through.value, held.value));
}

void CatchUpChecker::on_transferred(NodeId leader, const peers::SnapshotJob& job,
                                    raft::Index snapshot, BootTime kept_since) {
  World& world = cluster_.world;
  Process& process = *cluster_.process(leader);
  const raft::Status status = *process.status(job.group);
  const GroupDisk& disk = process.store(job.group).visible().at(raft_group::raft_id(job.group));
  if (!status.is_leader || status.term != job.term) return;
  if (cluster_.machine(leader).short_of_space_until > kept_since)
    ++world.tally["state is sent despite a lack of space"];
  else if (!world.faulty)
    last_transfers_[{job.group, job.to}].installed_at = world.now();
  if (disk.snapshot->index > snapshot) ++world.tally["log kept while a state is sent"];
  // The follower may have reported the install, and then acknowledged further entries.
  raft::Index held = snapshot;
  bool is_member = false;
  for (const raft::MemberProgress& one :
       process.lanes().of(job.group).groups().driver().progress(raft_group::raft_id(job.group))) {
    if (one.member != job.to) continue;
    is_member = true;
    held = std::max(held, one.match);
  }
  if (is_member && held == snapshot && disk.first > snapshot.next())
    world.violation(fmt::format("node {} has dropped the log after snapshot {} of group {}", leader,
                                snapshot.value, job.group));
}

// No committed entry is lost in a simulated recovery, so the entries' contents would not show this.
void CatchUpChecker::on_commit(NodeId node, GroupId group, const StagedOnDisk& staged,
                               raft::Index snapshot, std::optional<std::uint64_t> cluster_id) {
  if (staged.through > snapshot)
    cluster_.world.violation(
        fmt::format("node {} group {}: entries are staged beyond the snapshot", node, group));
  if (staged.cluster_id != cluster_id)
    cluster_.world.violation(fmt::format(
        "node {} group {}: installs entries that were staged before a recovery", node, group));
}

void CatchUpChecker::on_installed(NodeId node, GroupId group, const raft_group::Replica& replica,
                                  const GroupDisk& disk) {
  World& world = cluster_.world;
  replica.for_each_named(EntryIndex(), [&](EntryIndex named) {
    const raft::Index index(named.value);
    const auto stored = disk.entries.find(index);
    const auto known = committed_.find({group, index});
    const char* fault = nullptr;
    if (stored == disk.entries.end()) {
      if (!settled_.contains({group, named})) fault = "is missing";
    } else if (known != committed_.end() && (known->second.term != stored->second.term ||
                                             known->second.bytes() != stored->second.bytes())) {
      fault = "is not the committed one";
    }
    if (fault != nullptr)
      world.violation(
          fmt::format("node {} group {}: entry {} {} after an install", node, group, named, fault));
    return fault == nullptr;
  });
}

std::string CatchUpChecker::leftover() {
  for (const NodeId node : cluster_.serving())
    for (GroupId id(0); id.value <= cluster_.groups; ++id) {
      Process& process = *cluster_.process(node);
      const raft_group::Group* group = process.lanes().of(id).groups().find(id);
      if (group == nullptr) continue;
      if (process.store(id).staged(raft_group::raft_id(id)))
        return fmt::format("node {} group {}: staged entries are kept for ever", node, id);
      if (group->snapshots().kept_log().needed_from() != raft::Index())
        return fmt::format("node {} group {}: log is kept for a member that has it", node, id);
    }
  return {};
}

}  // namespace warren::simulation
