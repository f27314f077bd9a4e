#include "tests/simulation/run.h"

#include <fmt/format.h>

#include <set>

#include "broker/protocols/mqtt/state/mqtt_encoding.h"
#include "broker/runtime/log.h"
#include "tests/simulation/clients/atomic_clients.h"
#include "tests/simulation/clients/failover_drills.h"
#include "tests/simulation/clients/idle.h"
#include "tests/simulation/clients/mqtt_clients.h"
#include "tests/simulation/clients/operator.h"
#include "tests/simulation/clients/stalled_disk.h"
#include "tests/simulation/clients/workload.h"
#include "tests/simulation/cluster.h"
#include "tests/simulation/disk_faults.h"
#include "tests/simulation/hanging_reads.h"

namespace warren::simulation {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t first_mqtt_subscriber_seed = 1'000'000'000;

class Run {
 public:
  Run(std::uint64_t seed, bool trace, bool calm)
      : world_(seed),
        changes_(!calm && seed % 4 == 0),
        restores_disks_(!calm && seed % 4 == 2),
        replaces_idle_disk_(!calm && seed % 4 == 1),
        // Atomic clients finish only if no other client keeps starting transactions.
        commits_atomically_(seed % 7 == 3 && seed < first_mqtt_subscriber_seed),
        has_mqtt_clients_(seed % 7 == 6 || seed >= first_mqtt_subscriber_seed),
        cluster_(world_,
                 changes_ && world_.chance(200) ? 1
                 : world_.chance(700)           ? 3
                                                : 5,
                 static_cast<std::uint32_t>(world_.draw(1, 3))),
        workload_(cluster_, static_cast<std::uint32_t>(world_.draw(2, 5)),
                  static_cast<std::uint32_t>(world_.draw(1, 3))) {
    world_.trace = trace;
    world_.faulty = !calm;
    world_.calm = calm;
    if (seed % 4 == 3) workload_.use_link_credit();
    if (seed % 11 == 6) workload_.use_retained_messages();
    if (seed >= first_mqtt_subscriber_seed) mqtt_clients_.add_subscribers();
  }

  RunResult go() {
    for (std::uint32_t n = 1; n <= cluster_.size(); ++n)
      cluster_.start(NodeId(n));
    workload_.start();
    if (commits_atomically_) atomic_clients_.start();
    if (has_mqtt_clients_) mqtt_clients_.start();
    world_.run_until(world_.now() + 4s);
    if (hangs_reads()) hanging_reads_.strike_soon();
    storm(Milliseconds(world_.draw(5'000, 15'000)), changes_);
    if (changes_ && !world_.failed() && world_.chance(500) && operator_.recover()) storm(3s, false);
    drain();
    if (!world_.failed() && !world_.calm && !changes_ && world_.chance(400)) {
      Idle(cluster_, workload_).run();
      drain();
    }
    if (!world_.failed()) await_members();
    if (!world_.failed() && replaces_idle_disk_) replace_disk_while_idle();
    if (!world_.failed() && hangs_reads()) hanging_reads_.check_leaders();
    if (!world_.failed() && !world_.calm && world_.seed() % 4 == 3) drill_failover();
    if (!world_.failed()) last_checks();
    if (!world_.failed() && !world_.calm && world_.seed() % 9 == 4) stalled_disk_.run();
    world_.report_deferred();
    Tally tally = world_.tally;
    tally["published"] += workload_.published();
    tally["confirmed"] += cluster_.checkers.confirmed();
    tally["delivered"] += cluster_.checkers.deliveries();
    return {world_.violations(), tally};
  }

 private:
  bool hangs_reads() const { return !world_.calm && world_.seed() % 10 == 7; }
  enum Ways { there, back, both };
  Ways draw_ways() {
    Ways ways = world_.chance(600) ? both : world_.chance(500) ? there : back;
    if (ways != both) ++world_.tally["cut in one direction"];
    return ways;
  }
  void cut(NodeId a, NodeId b, Ways ways, Milliseconds period) {
    if (ways == back) return cut(b, a, there, period);
    world_.cut(a, b);
    world_.after(period, [this, a, b] { world_.mend(a, b); });
    if (ways == both) cut(b, a, there, period);
  }
  NodeId any() { return NodeId(static_cast<std::uint32_t>(world_.draw(1, cluster_.size()))); }
  NodeId any_but(NodeId node) {
    const NodeId other = any();
    return other == node ? any_but(node) : other;
  }

  // A change needs a majority to get anywhere, so faults are fewer beside changes.
  void storm(Milliseconds period, bool changes) {
    world_.faulty = !world_.calm;
    for (const BootTime end = world_.now() + period; world_.now() < end && !world_.failed();) {
      if (changes) operator_.change();
      if (restores_disks_) disk_faults_.step();
      if (world_.faulty && (!changes || world_.chance(500))) fault();
      world_.run_until(world_.now() + Milliseconds(world_.draw(100, 1'200)));
    }
    heal();
  }

  // A lost disk and a crash, with no traffic and no later fault that could end a stall by chance.
  void replace_disk_while_idle() {
    workload_.rest(true);
    world_.run_until(world_.now() + 500ms);
    // Until they restart, leaders have their whole log in memory and need to send no snapshot.
    for (NodeId node(1); node.value <= cluster_.size(); ++node)
      cluster_.crash(node);
    world_.run_until(world_.now() + 50ms);
    for (NodeId node(1); node.value <= cluster_.size(); ++node)
      cluster_.start(node);
    await_members();
    if (world_.failed()) return;
    const NodeId lost = any();
    operator_.replace_disk(lost);
    const std::uint64_t crashes = world_.draw(0, 2);
    if (crashes != 0) cluster_.victims.after_install = lost;
    if (crashes != 1) cluster_.victims.within_write = any_but(lost);
    await_members("after a disk was replaced in an idle cluster, ");
    cluster_.victims = {};
  }

  void drill_failover() {
    workload_.rest(true);
    drills_.run(world_.seed() / 4);
    if (!world_.failed()) await_members("after a failover drill, ");
  }

  void await_members(const std::string& when = "") {
    for (int i = 0; i < 600 && !world_.failed() && !unfinished().empty(); ++i)
      world_.run_until(world_.now() + 200ms);
    if (const std::string what = unfinished(); !what.empty()) world_.violation(when + what);
  }
  std::string unfinished() {
    const std::string what = disk_faults_.unhealed();
    return what.empty() ? operator_.unfinished() : what;
  }

  void fault() {
    switch (world_.draw(0, 14)) {
      case 0:
      case 1:
      case 2:
        return crash_one();
      case 3:
        return crash_all();
      case 4:
      case 5:
        return isolate();
      case 6:
        return cut_one();
      case 7:
        return declare_dead();
      case 8:
      case 9:
      case 10:
        return rivals();
      case 11:
        return slow_one();
      case 12:
        return stall_one();
      default:
        return reset_one();
    }
  }

  void crash_one() {
    // The leader of some group, as often as anybody.
    NodeId node = any();
    if (Process* leader = cluster_.leader_of(GroupId(1)); leader != nullptr && world_.chance(400))
      for (NodeId n : cluster_.serving())
        if (cluster_.process(n) == leader) node = n;
    crash(node);
  }
  void crash(NodeId node) {
    cluster_.crash(node);
    world_.after(Milliseconds(world_.draw(20, 4'000)), [this, node] { cluster_.start(node); });
  }
  void crash_all() {
    if (!world_.chance(600)) return crash_one();
    ++world_.tally["all nodes at once"];
    for (std::uint32_t n = 1; n <= cluster_.size(); ++n)
      crash(NodeId(n));
  }
  void isolate() {
    NodeId node = any();
    ++world_.tally["partition"];
    world_.note(fmt::format("node {} is cut off", node));
    Milliseconds period(world_.draw(100, 6'000));
    Ways ways = draw_ways();
    const bool rejects = ways == both && world_.chance(300);
    for (NodeId other(1); other.value <= cluster_.size(); ++other) {
      if (other == node) continue;
      if (rejects)
        reject(other, node, period);
      else
        cut(node, other, ways, period);
    }
  }
  void reject(NodeId from, NodeId to, Milliseconds period) {
    cluster_.reject(from, to);
    world_.after(period, [this, from, to] { cluster_.reconnect(from, to); });
  }
  void cut_one() {
    NodeId a = any(), b = any();
    if (a == b) return;
    ++world_.tally["link cut"];
    world_.note(fmt::format("link {}-{} is cut", a, b));
    cut(a, b, draw_ways(), Milliseconds(world_.draw(100, 6'000)));
  }
  void slow_one() {
    NodeId a = any(), b = any();
    if (a == b) return;
    ++world_.tally["slow link"];
    world_.slow_down(a, b, Milliseconds(world_.draw(100, 3'000)));
  }
  void stall_one() {
    ++world_.tally["stalled disk"];
    if (world_.chance(500))
      return cluster_.stand_still(any(), Milliseconds(world_.draw(500, 8'000)));
    cluster_.stall(any(), Milliseconds(world_.draw(100, 2'000)));
  }
  // The leader of a group comes back at once, without its office, and the two others, who do not
  // hear each other and take their time to write that they stand, want its vote.
  void rivals() {
    GroupId group(static_cast<std::uint32_t>(world_.draw(1, cluster_.groups)));
    Process* leader = cluster_.leader_of(group);
    if (leader == nullptr) return crash_one();
    auto status = leader->status(group);
    NodeId voter(status->leader.node);
    std::vector<NodeId> others;
    for (const raft::MemberId& member : status->configuration.voters)
      if (NodeId other(member.node); other != voter && cluster_.up(other)) others.push_back(other);
    if (others.size() != 2 || status->leader.node == 0) return crash_one();
    ++world_.tally["rivals"];
    cut(others[0], others[1], both, Milliseconds(world_.draw(200, 2'000)));
    for (NodeId rival : others)
      cluster_.stall(rival, Milliseconds(world_.draw(100, 500)));
    cluster_.doubt(voter, 500ms);
    cluster_.crash(voter);
    world_.after_us(world_.draw(500, 10'000), [this, voter] { cluster_.start(voter); });
  }
  void reset_one() {
    NodeId a = any(), b = any();
    if (a == b) return;
    ++world_.tally["stream reset"];
    cluster_.reset_streams(a, b);
  }
  void declare_dead() {
    NodeId node = any();
    Process* leader = cluster_.leader_of(catalog_group_id);
    if (leader == nullptr || !world_.chance(300)) return reset_one();
    const catalog::NodeInfo* info = leader->catalog().node(node);
    if (info == nullptr || !info->incarnation) return;
    ++world_.tally["declared dead"];
    world_.note(fmt::format("node {} is declared dead", node));
    cluster::Lane& lane = leader->lanes().of(catalog_group_id);
    lane.wake().catalog()->leader()->command(catalog::NodeDead{node, info->incarnation},
                                             [](auto*) {});
  }

  void heal() {
    if (world_.failed()) return;
    world_.note("heals");
    world_.mend_all();
    world_.faulty = false;
    for (std::uint32_t n = 1; n <= cluster_.size(); ++n)
      cluster_.start(NodeId(n));
    // Late ends of old faults must find nothing to do.
    world_.run_until(world_.now() + 7s);
    world_.mend_all();
  }

  // Nothing: all leaders are there and all queues are empty.
  std::string leftover() {
    if (!workload_.declared()) return "not all queues could be declared";
    for (const auto& [queue, group] : workload_.queues()) {
      Process* leader = cluster_.leader_of(group);
      if (leader == nullptr) return fmt::format("group {} has no leader", group);
      if (!leader->state(group)->machine().dead_letters().empty())
        return fmt::format("group {} has dead letters", group);
      if (cluster_.checkers.kind_of(queue) == history_kind) continue;
      const auto counts =
          leader->lanes().of(group).queues().leader(group)->dispatcher().counts(queue);
      if (is_stream(queue)) {
        const auto* record = leader->state(group)->machine().find(queue);
        if (record == nullptr) continue;
        if (counts.unacknowledged > 0 ||
            !workload_.all_read(queue, record->messages.next(warren::queue::LevelNumber())))
          return fmt::format("stream {} of group {} is not read to its end", queue, group);
        continue;
      }
      if (counts.ready + counts.unacknowledged + counts.delayed > 0)
        return fmt::format("queue {} of group {} has {} ready, {} unacknowledged and {} delayed",
                           queue, group, counts.ready, counts.unacknowledged, counts.delayed);
    }
    return "";
  }

  bool is_stream(QueueId queue) const {
    return cluster_.checkers.kind_of(queue) == QueueKind::stream;
  }

  // As long as something moves: a single consumer of a full queue takes its time.
  void drain() {
    workload_.stop_publishing();
    workload_.drain();
    atomic_clients_.finish();
    mqtt_clients_.finish();
    const BootTime began = world_.now();
    BootTime moved = began;
    std::string before;
    while (!world_.failed()) {
      world_.run_until(world_.now() + 100ms);
      std::string left = leftover();
      if (left.empty() && world_.now() > began + 2s) return;
      if (left != std::exchange(before, left)) moved = world_.now();
      if (world_.now() < moved + 60s && world_.now() < began + 600s) continue;
      return world_.violation("not drained: " + left);
    }
  }

  void last_checks() {
    world_.run_until(world_.now() + 2s);
    cluster_.checkers.at_end();
    for (std::uint32_t g = 1; g <= cluster_.groups; ++g)
      compare(GroupId(g));
    for (int i = 0; i < 20 && !kept_in_store().empty(); ++i)
      world_.run_until(world_.now() + 500ms);
    if (std::string what = kept_in_store(); !what.empty()) world_.violation(what);
  }

  // Below the log's start every entry must be gone, parts included, that no stream names.
  std::string kept_in_store() {
    for (NodeId node : cluster_.serving())
      for (GroupId wanted(1); wanted.value <= cluster_.groups; ++wanted)
        for (const auto& [group, disk] : cluster_.process(node)->store(wanted).visible())
          if (group.value == wanted.value)
            for (auto entry = disk.entries.begin();
                 entry != disk.entries.end() && entry->first < disk.first; ++entry)
              if (!is_named(node, GroupId(group.value), EntryIndex(entry->first.value)))
                return fmt::format(
                    "node {} group {}: entry {} is kept below the log, which starts at {}", node,
                    group.value, entry->first.value, disk.first.value);
    return "";
  }
  bool is_named(NodeId node, GroupId group, EntryIndex entry) {
    const auto* state = cluster_.process(node)->state(group);
    return state != nullptr && state->machine().names_entry(entry);
  }
  // Does the group hold anything but what its streams keep?
  bool holds_too_much(const queue::Machine& machine) {
    std::set<EntryIndex> kept;
    machine.for_each_queue([&](const queue::QueueRecord& record) {
      if (!record.stream) return;
      record.messages.for_each([&](const queue::Message& message) {
        kept.insert(message.id.entry);
        if (const auto* parts = machine.large_bodies().parts_of(message.id))
          for (const queue::BodyPart& part : *parts)
            kept.insert(part.at.entry);
        return true;
      });
    });
    return machine.live_entries().size() != kept.size();
  }

  // Replicas that applied the same entries hold the same octets.
  void compare(GroupId group) {
    std::map<EntryIndex, std::string> seen;
    for (NodeId node : cluster_.serving()) {
      const auto* state = cluster_.process(node)->state(group);
      if (state == nullptr) continue;
      std::string octets = state->ledger().serialise() + state->machine().encoded_group();
      for (const auto& [queue, of] : workload_.queues())
        if (of == group) octets += state->machine().encoded_queue(queue).value_or("-");
      for (const auto& [id, record] : state->machine().mqtt_sessions().records())
        octets += queue::encode_mqtt_record(record);
      auto [at, fresh] = seen.try_emplace(state->applied(), octets);
      if (!fresh && at->second != octets)
        world_.violation(fmt::format("replicas of group {} differ at {}", group, at->first));
      if (holds_too_much(state->machine()))
        world_.violation(fmt::format("group {} still names entries", group));
      if (state->machine().large_bodies().upload_count() != 0)
        world_.violation(fmt::format("group {} still has uploads", group));
    }
  }

  World world_;
  const bool changes_;  // nodes come and go
  const bool restores_disks_;
  const bool replaces_idle_disk_;
  const bool commits_atomically_;
  const bool has_mqtt_clients_;
  Cluster cluster_;
  Workload workload_;
  AtomicClients atomic_clients_{cluster_};
  MqttClients mqtt_clients_{cluster_};
  FailoverDrills drills_{cluster_};
  Operator operator_{cluster_};
  DiskFaults disk_faults_{cluster_};
  StalledDisk stalled_disk_{cluster_};
  HangingReads hanging_reads_{cluster_};
};

}  // namespace

RunResult run(std::uint64_t seed, bool trace, bool calm) {
  runtime::log_set_up({.console_level = trace ? runtime::LogLevel::info : runtime::LogLevel::none});
  return Run(seed, trace, calm).go();
}

const std::vector<std::string> required_faults = {"packet lost",
                                                  "packet doubled",
                                                  "packet late and overtaken",
                                                  "packet cut off",
                                                  "crash",
                                                  "crash that lost unsynced writes",
                                                  "partition",
                                                  "link cut",
                                                  "rejecting firewall",
                                                  "failover drill",
                                                  "dispatch mark lowered",
                                                  "stream reset",
                                                  "declared dead",
                                                  "rivals",
                                                  "slow link",
                                                  "stalled disk",
                                                  "hanging reads",
                                                  "write to a disk that stands still",
                                                  "bound beside a node without a lease",
                                                  "cut in one direction",
                                                  "packet on a slow link",
                                                  "stream message lost",
                                                  "crash after a vote",
                                                  "crash before a snapshot was durable",
                                                  "restart from a snapshot with segments",
                                                  "crash after a snapshot was installed",
                                                  "crash after a snapshot in an idle group",
                                                  "torn write beside a lost disk",
                                                  "disk restored",
                                                  "synced writes lost",
                                                  "incarnation lost",
                                                  "all nodes at once",
                                                  "leader",
                                                  "delayed",
                                                  "published twice",
                                                  "published again",
                                                  "snapshot installed",
                                                  "upload abandoned",
                                                  "node lost within an upload",
                                                  "expired",
                                                  "dropped",
                                                  "failed too often",
                                                  "rejected",
                                                  "dead letter given",
                                                  "dead letter given again",
                                                  "dead letter twice",
                                                  "publish rejected",
                                                  "full queue",
                                                  "found by a filter",
                                                  "prepared message committed",
                                                  "prepared message rolled back",
                                                  "prepared message asked for",
                                                  "commit of what was not prepared",
                                                  "read of a stream",
                                                  "reader resumed",
                                                  "retry delayed",
                                                  "retried",
                                                  "delivered with annotations",
                                                  "history given",
                                                  "retained message read",
                                                  "node lost within a bind",
                                                  "transaction committed",
                                                  "transaction refused",
                                                  "transaction rolled back",
                                                  "atomic commit",
                                                  "atomic commit refused",
                                                  "atomic commit across groups",
                                                  "client lost within an atomic commit",
                                                  "MQTT takeover",
                                                  "MQTT will",
                                                  "MQTT QoS 2 message",
                                                  "MQTT duplicate discarded",
                                                  "node lost before the settles",
                                                  "node lost within the settles",
                                                  "reboot",
                                                  "node joined",
                                                  "node left",
                                                  "node lost and forgotten",
                                                  "disk replaced",
                                                  "leave cancelled",
                                                  "replica deleted",
                                                  "group added",
                                                  "change during a change",
                                                  "add_member",
                                                  "delete_member",
                                                  "transfer_leadership",
                                                  "rebalance",
                                                  "drain",
                                                  "forced recovery",
                                                  "late reactor",
                                                  "bound",
                                                  "receipt behind deliveries",
                                                  "delivery after its credit was withdrawn",
                                                  "link drained to the end of its queue",
                                                  "ripe in an idle group",
                                                  "expired in an idle group"};

}  // namespace warren::simulation
