#include "tests/simulation/run.h"

#include <fmt/format.h>

#include <set>

#include "broker/protocols/mqtt/state/mqtt_encoding.h"
#include "broker/runtime/log.h"
#include "tests/simulation/archive/archive_operator.h"
#include "tests/simulation/clients/atomic_clients.h"
#include "tests/simulation/clients/failover_drills.h"
#include "tests/simulation/clients/idle.h"
#include "tests/simulation/clients/mqtt_clients.h"
#include "tests/simulation/clients/operator.h"
#include "tests/simulation/clients/stalled_disk.h"
#include "tests/simulation/clients/transient_queues.h"
#include "tests/simulation/clients/workload.h"
#include "tests/simulation/cluster.h"
#include "tests/simulation/disk_faults.h"
#include "tests/simulation/failing_replicas.h"
#include "tests/simulation/groups/consumer_clients.h"
#include "tests/simulation/groups/group_clients.h"
#include "tests/simulation/hanging_reads.h"
#include "tests/simulation/log/compaction/compacted_topic.h"
#include "tests/simulation/log/log_clients.h"
#include "tests/simulation/log/transactions/transaction_clients.h"
#include "tests/simulation/moves/moving_queues.h"
#include "tests/simulation/second_vote_request.h"
#include "tests/support/mqtt_state.h"

namespace warren::simulation {
namespace {

using namespace std::chrono_literals;

class Run {
 public:
  Run(std::uint64_t seed, const Plan& plan, bool trace)
      : plan_(plan), world_(seed), cluster_(make_cluster()), workload_(cluster_, plan) {
    world_.trace = trace;
    world_.faulty = !plan.calm && plan.storm != 0ms;
    world_.calm = plan.calm;
    // The small limit makes a busy disk count as stalled, and its leaders leave without a handover.
    if (plan.calm)
      cluster_.config.lanes.groups.raft.max_unsynced_bytes = raft::Config().max_unsynced_bytes;
    if (plan.caches_little_log) cluster_.config.lanes.groups.raft.max_cached_bytes = 1024;
    cluster_.stream_loss_per_mille = plan.stream_loss_per_mille;
    // A delivery that falls into a gap is requeued only when the stream ends, behind later ones.
    // The MQTT subscribers check a strict order, which relies on the transport's. That is the true
    // contract: gRPC delivers a prefix of a stream, and a sender closes a stream rather than drop a
    // message from it (peers/grpc/stream.h). The gaps of other runs exceed the fault model.
    cluster_.streams_have_gaps = !plan.mqtt_subscribers;
    if (plan.retained_messages) workload_.use_retained_messages();
    if (plan.transient_queues) transient_queues_.configure();
    if (plan.archives) archive_.emplace(cluster_, workload_, plan.scenario);
  }

  RunResult go() {
    start_all();
    workload_.start();
    if (plan_.moves_queues) moving_queues_.start();
    if (plan_.uses_logs) log_clients_.start();
    if (plan_.compacts_topic) compacted_topic_.start();
    if (plan_.uses_groups) group_clients_.start();
    if (plan_.kafka_transactions) transaction_clients_.start();
    if (plan_.consumer_groups) consumer_clients_.start();
    if (plan_.atomic_clients) atomic_clients_.start();
    if (plan_.mqtt_devices) mqtt_clients_.start_devices();
    if (plan_.mqtt_subscribers) mqtt_clients_.start_subscribers();
    if (plan_.transient_queues) transient_queues_.start();
    wait(plan_.warm_up);
    if (plan_.storm != 0ms) storms();
    if (!world_.failed() && plan_.scenario != Scenario::none) play_scenario();
    drain();
    if (plan_.idles || plan_.replaces_idle_disk || plan_.draws_drill || plan_.stalls_disk)
      restore_redundancy();
    if (!world_.failed() && plan_.idles) {
      Idle(cluster_, workload_).run();
      drain();
    }
    if (!world_.failed()) await_members();
    if (!world_.failed() && archive_) archive_->check_recovery();
    if (!world_.failed() && plan_.replaces_idle_disk) replace_disk_while_idle();
    if (!world_.failed() && plan_.hangs_reads) hanging_reads_.check_leaders();
    if (!world_.failed() && (plan_.drill || plan_.draws_drill)) drill_failover();
    if (!world_.failed()) last_checks();
    if (!world_.failed() && plan_.stalls_disk) stalled_disk_.run();
    if (!world_.failed() && plan_.gives_up_group) failing_replicas_.give_up();
    if (!world_.failed() && archive_) archive_->check_recovery();
    world_.report_deferred();
    Tally tally = world_.tally;
    tally["confirmed"] += cluster_.checkers.confirmed();
    tally["delivered"] += cluster_.checkers.deliveries();
    return {world_.violations(), tally};
  }

 private:
  Cluster make_cluster() {
    const bool may_start_alone = plan_.changes_members && !plan_.restores_disk;
    const std::uint32_t nodes = plan_.nodes                             ? *plan_.nodes
                                : may_start_alone && world_.chance(200) ? 1
                                : world_.chance(700)                    ? 3
                                                                        : 5;
    return Cluster(world_, nodes,
                   plan_.groups ? *plan_.groups : static_cast<std::uint32_t>(world_.draw(1, 3)));
  }
  void wait(Milliseconds period) { world_.run_until(world_.now() + period); }
  void start_all() {
    for (NodeId node(1); node.value <= cluster_.size(); ++node)
      cluster_.start(node);
  }
  void restart_all() {
    for (NodeId node(1); node.value <= cluster_.size(); ++node)
      cluster_.crash(node);
    wait(50ms);
    start_all();
  }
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
  // A machine that is in service.
  NodeId any() {
    const NodeId node(static_cast<std::uint32_t>(world_.draw(1, cluster_.size())));
    return cluster_.machine(node).member ? node : any();
  }
  NodeId any_but(NodeId node) {
    const NodeId other = any();
    return other == node ? any_but(node) : other;
  }

  void storms() {
    if (plan_.hangs_reads) hanging_reads_.strike_soon();
    if (plan_.fails_replicas && !plan_.calm) failing_replicas_.strike_soon();
    storm(plan_.storm ? *plan_.storm : Milliseconds(world_.draw(5'000, 15'000)), true);
    if (plan_.fails_replicas) failing_replicas_.finish();
    if (world_.tally.contains("node joined") && world_.tally.contains("node left"))
      ++world_.tally["members changed under load"];
    if (plan_.forces_recovery && !world_.failed() && operator_.recover()) storm(3s, false);
  }

  // A change needs a majority to get anywhere, so faults are fewer beside changes. The storm after
  // a forced recovery restores no disk, because a group may have only one replica then.
  void storm(Milliseconds period, bool is_first) {
    const bool changes = is_first && plan_.changes_members;
    world_.faulty = !world_.calm;
    for (BootTime end = world_.now() + period; world_.now() < end && !world_.failed();) {
      if (archive_ && world_.chance(400)) end += archive_->await_moment();
      if (changes) operator_.change();
      if (is_first && plan_.restores_disk) disk_faults_.step();
      if (world_.faulty && (!changes || world_.chance(500))) fault();
      world_.run_until(world_.now() + Milliseconds(world_.draw(100, 1'200)));
    }
    heal(is_first && plan_.forces_recovery);
  }

  void play_scenario() {
    await_members("before a scenario, ");
    if (world_.failed()) return;
    switch (plan_.scenario) {
      case Scenario::none:
        break;
      case Scenario::restart_with_backlog:
        workload_.stop_publishing();
        wait(2s);
        restart_all();
        break;
      case Scenario::second_vote_request:
        play_second_vote_request(cluster_);
        break;
      case Scenario::truncated_log:
        disk_faults_.truncate_log();
        break;
      case Scenario::restore_beside_lagging_node:
        disk_faults_.restore_beside_lagging_node();
        break;
      case Scenario::restore_with_different_witnesses:
        disk_faults_.restore_with_different_witnesses();
        break;
      case Scenario::crash_after_rollback:
        disk_faults_.crash_after_rollback();
        break;
      case Scenario::contested_name:
        operator_.contest_name(any());
        break;
      case Scenario::forgotten_leader:
        operator_.elect_removed_node();
        break;
      case Scenario::consumer_failover:
        consumer_clients_.play_failover();
        break;
      case Scenario::recovery_during_transfer:
        operator_.recover_during_transfer();
        break;
      case Scenario::long_bucket_outage:
        archive_->play_long_outage();
        break;
      case Scenario::deposed_leader:
        archive_->play_deposed_leader();
        break;
      case Scenario::hanging_upload:
        archive_->play_hanging_upload();
        break;
      case Scenario::slow_holds:
        archive_->play_slow_holds();
        break;
    }
    heal();
  }

  // The last phases each lose a node or its clock, which a cluster that has shrunk cannot survive.
  void restore_redundancy() {
    await_members();
    for (int added = 0; !world_.failed() && operator_.add_redundancy(); ++added) {
      if (added == 4) return world_.violation("a group does not grow to three voters");
      await_members("after a node was added, ");
    }
  }

  // A lost disk and a crash, with no traffic and no later fault that could end a stall by chance.
  void replace_disk_while_idle() {
    workload_.rest(true);
    world_.run_until(world_.now() + 500ms);
    // Until they restart, leaders have their whole log in memory and need to send no snapshot.
    restart_all();
    await_members();
    if (world_.failed()) return;
    const NodeId lost = any();
    ++world_.tally["disk replaced in an idle cluster"];
    operator_.replace_disk(lost);
    const std::uint64_t crashes = world_.draw(0, 2);
    if (crashes != 0) cluster_.victims.after_install = lost;
    if (crashes != 1) cluster_.victims.within_write = any_but(lost);
    await_members("after a disk was replaced in an idle cluster, ");
    cluster_.victims = {};
  }

  void drill_failover() {
    workload_.rest(true);
    constexpr auto last = std::to_underlying(Drill::stranded_node);
    drills_.run(plan_.drill ? *plan_.drill : static_cast<Drill>(world_.draw(0, last)));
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
    if (plan_.faults.empty()) return;
    switch (plan_.faults[world_.draw(0, plan_.faults.size() - 1)]) {
      case Fault::crash:
        return crash_one();
      case Fault::crash_all:
        return crash_all();
      case Fault::isolate:
        return isolate();
      case Fault::cut_link:
        return cut_one();
      case Fault::declare_dead:
        return declare_dead();
      case Fault::rivals:
        return rivals();
      case Fault::slow_link:
        return slow_one();
      case Fault::stall_disk:
        return stall_one();
      case Fault::reset_streams:
        return reset_one();
      case Fault::hand_over:
        return cluster_.hand_over(
            GroupId(static_cast<std::uint32_t>(world_.draw(1, cluster_.groups))));
      case Fault::isolate_beyond_grace:
        return isolate_beyond_grace();
      case Fault::delay_replies:
        return delay_replies();
      case Fault::fill_disk:
        return fill_disk();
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
  void fill_disk() {
    cluster_.machine(any()).short_of_space_until =
        world_.now() + Milliseconds(world_.draw(100, 4'000));
  }
  // No other fault starts meanwhile.
  void isolate_beyond_grace() {
    const NodeId node = any();
    const auto period = std::chrono::ceil<Milliseconds>(
        cluster_.config.lanes.leader.dispatcher.attach_grace + Milliseconds(world_.draw(0, 1'500)));
    ++world_.tally["partition"];
    world_.note(fmt::format("node {} is cut off", node));
    for (NodeId other(1); other.value <= cluster_.size(); ++other)
      if (other != node) cut(node, other, both, period);
    wait(period);
  }
  // The node is heard but hears nothing, as if its peers had to retransmit. The cut begins once
  // earlier stream messages have arrived, so that no stream breaks.
  void delay_replies() {
    const NodeId node = any();
    world_.note(fmt::format("the streams to node {} are delayed", node));
    for (NodeId other(1); other.value <= cluster_.size(); ++other)
      if (other != node) cluster_.delay_stream(other, node, 950ms);
    wait(100ms);
    for (NodeId other(1); other.value <= cluster_.size(); ++other)
      if (other != node) cut(other, node, there, 849ms);
    wait(200ms);
    declare_dead(node);
    wait(650ms);
  }
  void declare_dead() {
    NodeId node = any();
    Process* leader = cluster_.leader_of(catalog_group_id);
    if (leader == nullptr || !world_.chance(300)) return reset_one();
    declare_dead(node);
  }
  void declare_dead(NodeId node) {
    Process* leader = cluster_.leader_of(catalog_group_id);
    if (leader == nullptr) return;
    const catalog::NodeInfo* info = leader->catalog().node(node);
    if (info == nullptr || !info->incarnation) return;
    ++world_.tally["declared dead"];
    world_.note(fmt::format("node {} is declared dead", node));
    cluster::Lane& lane = leader->lanes().of(catalog_group_id);
    lane.wake().catalog()->leader()->command(catalog::NodeDead{node, info->incarnation},
                                             [](auto*) {});
  }

  // The atomic and the MQTT clients stop together, because each kind waits at its end until no
  // transaction is unfinished.
  void wind_down() {
    workload_.stop_publishing();
    atomic_clients_.wind_down();
    mqtt_clients_.wind_down();
    transient_queues_.wind_down();
  }

  void heal(bool expects_storm = false) {
    if (world_.failed()) return;
    world_.note("heals");
    world_.mend_all();
    world_.faulty = false;
    if (!expects_storm) world_.after(plan_.load_while_healing, [this] { wind_down(); });
    start_all();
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
    wind_down();
    workload_.drain();
    moving_queues_.finish();
    transaction_clients_.finish();
    log_clients_.finish();
    compacted_topic_.finish();
    group_clients_.finish();
    atomic_clients_.finish();
    mqtt_clients_.finish();
    consumer_clients_.finish();
    transient_queues_.finish();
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
    for (const auto& [queue, group] : workload_.queues())
      if (Process* leader = cluster_.leader_of(group))
        if (const queue::QueueRecord* record = leader->state(group)->machine().find(queue))
          cluster_.checkers.check_ledger(*record);
    for (std::uint32_t g = 1; g <= cluster_.groups; ++g)
      compare(GroupId(g));
    // A resting lane may delete as few as three entries a second.
    for (int i = 0; i < 1'200 && !world_.failed() && !kept_in_store().empty(); ++i)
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
    return cluster_.catch_up.leftover();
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
      for (const auto& [id, record] : mqtt::sessions_of(*state).records())
        octets += mqtt::encode_mqtt_record(record);
      auto [at, fresh] = seen.try_emplace(state->applied(), octets);
      if (!fresh && at->second != octets)
        world_.violation(fmt::format("replicas of group {} differ at {}", group, at->first));
      if (holds_too_much(state->machine()))
        world_.violation(fmt::format("group {} still names entries", group));
      if (state->machine().large_bodies().upload_count() != 0)
        world_.violation(fmt::format("group {} still has uploads", group));
    }
  }

  const Plan& plan_;
  World world_;
  Cluster cluster_;
  Workload workload_;
  MovingQueues moving_queues_{cluster_};
  LogClients log_clients_{cluster_};
  CompactedTopic compacted_topic_{cluster_};
  GroupClients group_clients_{cluster_};
  TransactionClients transaction_clients_{cluster_};
  ConsumerClients consumer_clients_{cluster_};
  AtomicClients atomic_clients_{cluster_};
  MqttClients mqtt_clients_{cluster_};
  TransientQueues transient_queues_{cluster_};
  FailoverDrills drills_{cluster_};
  Operator operator_{cluster_, plan_.restores_disk};
  DiskFaults disk_faults_{cluster_};
  StalledDisk stalled_disk_{cluster_};
  FailingReplicas failing_replicas_{cluster_};
  HangingReads hanging_reads_{cluster_};
  std::optional<ArchiveOperator> archive_;
};

}  // namespace

RunResult run(std::uint64_t seed, const Plan& plan, bool trace) {
  runtime::log_set_up({.console_level = trace ? runtime::LogLevel::info : runtime::LogLevel::none});
  return Run(seed, plan, trace).go();
}

}  // namespace warren::simulation
