#include "tests/simulation/profiles.h"

#include <algorithm>
#include <utility>

#include "tests/simulation/mixed_features.h"

namespace warren::simulation {

namespace {

using namespace std::chrono_literals;
using Profiles = std::vector<Profile>;

// A fault that is listed more often is drawn more often.
std::vector<Fault> mixed_faults() {
  using enum Fault;
  return {crash,  crash,  crash,  crash_all, isolate,    isolate,       cut_link,      declare_dead,
          rivals, rivals, rivals, slow_link, stall_disk, reset_streams, reset_streams, fill_disk};
}

Profiles fault_profiles() {
  using enum QueueKind;
  return {
      {"storm",
       {.storm = 6s, .faults = mixed_faults()},
       {"packet lost",
        "packet doubled",
        "packet late and overtaken",
        "packet cut off",
        "packet on a slow link",
        "slow link",
        "link cut",
        "cut in one direction",
        "partition",
        "rejecting firewall",
        "declared dead",
        "incarnation lost",
        "rivals",
        "crash after a vote",
        "stalled disk",
        "write to a disk that stands still",
        "late reactor",
        "snapshot installed",
        "crash after a snapshot was installed",
        "publish waits for a routing lease",
        "upload abandoned",
        "node lost within an upload"}},
      {"broken_streams",
       {.nodes = 3,
        .queues = {plain, priorities},
        .storm = 4s,
        .faults = {Fault::reset_streams, Fault::hand_over}},
       {"stream reset", "bound", "receipt behind deliveries", "message handed out again"}},
      {"lossy_streams",
       {.nodes = 3, .queues = {plain}, .publishers = 3, .storm = 4s, .stream_loss_per_mille = 5},
       {"stream message lost"}},
      {"crashes",
       {.nodes = 3,
        .queues = {retries, stream},
        .storm = 5s,
        .faults = {Fault::crash, Fault::crash_all, Fault::rivals, Fault::hand_over}},
       {"crash", "leader", "all nodes at once", "crash that lost unsynced writes",
        "crash before a snapshot was durable", "restart from a snapshot with segments",
        "restart from a snapshot with annotations", "delivered with annotations", "retry delayed",
        "retry delayed on request", "retried", "leader elected while retries wait",
        "read of a stream", "reader resumed", "reader continues with a new leader"}},
      {"edited_messages",
       {.nodes = 3,
        .queues = {delays, retries, priorities},
        .edits_messages = true,
        .storm = 4s,
        .faults = {Fault::crash, Fault::hand_over, Fault::reset_streams}},
       {"chosen message deleted", "chosen message made ready", "chosen message already gone",
        "chosen message held", "chosen message not delayed", "retry ended early", "scan completed",
        "scan continues with a new leader"}},
      {"second_vote_request",
       {.nodes = 3, .queues = {plain}, .publishers = 0, .scenario = Scenario::second_vote_request},
       {"vote requested again after a crash"}},
      {"idle",
       {.nodes = 3, .queues = {plain}, .publishers = 0, .idles = true},
       {"reboot", "ripe in an idle group", "expired in an idle group"}},
  };
}

Profiles queue_profiles() {
  using enum QueueKind;
  return {
      {"limits",
       {.nodes = 3,
        .queues = {expires, counts_deliveries, delays},
        .storm = 3s,
        .faults = {Fault::crash}},
       {"expired", "failed too often", "delayed"}},
      {"transient_queues",
       {.nodes = 3,
        .queues = {plain},
        .publishers = 0,
        .transient_queues = true,
        .storm = 12s,
        .faults = {Fault::isolate, Fault::cut_link, Fault::cut_link, Fault::cut_link,
                   Fault::declare_dead}},
       {"transient queue got its held messages", "transient queue ended with its held messages"}},
      {"drop_head",
       {.nodes = 3, .queues = {drops_head}, .publishers = 3, .storm = 1s},
       {"dropped"}},
      {"full_queue",
       {.nodes = 3, .queues = {fills}, .publishers = 3},
       {"full queue", "publish rejected"}},
      {"deduplication",
       {.nodes = 3, .queues = {takes_once}, .publishers = 2, .storm = 1s},
       {"published twice", "published again"}},
      {"pushed_streams",
       {.nodes = 3,
        .groups = 1,
        .queues = {stream},
        .publishers = 1,
        .pushes_streams = true,
        .storm = 3s,
        .faults = {Fault::crash, Fault::hand_over}},
       {"new leader pushes to a reader"}},
      {"filters",
       {.nodes = 3, .queues = {selective}, .publishers = 1},
       {"found by a filter", "returned message found by a filter"}},
      {"dead_letters",
       {.nodes = 3,
        .queues = {dead_letters, plain},
        .storm = 5s,
        .faults = {Fault::crash, Fault::hand_over}},
       {"rejected", "dead letter given", "dead letter given again", "dead letter twice"}},
      {"waiting_dead_letters",
       {.nodes = 3,
        .queues = {dead_letters, fills},
        .publishers = 2,
        .scenario = Scenario::restart_with_backlog},
       {"leader elected while dead letters wait"}},
      {"prepared_messages",
       {.nodes = 3,
        .queues = {prepares},
        .publishers = 0,
        .storm = 4s,
        .faults = {Fault::crash, Fault::reset_streams}},
       {"prepared message committed", "prepared message committed twice",
        "prepared message rolled back", "prepared message asked for",
        "commit of what was not prepared"}},
      {"history",
       {.nodes = 3,
        .queues = {plain},
        .publishers = 1,
        .history = true,
        .storm = 2s,
        .faults = {Fault::crash}},
       {"history given", "node lost within a bind"}},
  };
}

Profiles consumer_profiles() {
  using enum QueueKind;
  return {
      {"link_credit",
       {.nodes = 3,
        .queues = {plain, priorities},
        .link_credit = true,
        .storm = 3s,
        .faults = {Fault::reset_streams, Fault::hand_over}},
       {"delivery after its credit was withdrawn", "link drained to the end of its queue",
        "link continues with a new leader", "dispatch mark lowered"}},
      {"late_replies",
       {.nodes = 3,
        .groups = 1,
        .queues = {plain},
        .publishers = 1,
        .only_gets = true,
        .storm = 8s,
        .faults = {Fault::delay_replies}},
       {"get answered after its message was settled"}},
      {"backlogs",
       {.nodes = 3,
        .groups = 1,
        .queues = {plain, priorities, dead_letters, selective},
        .publishers = 4,
        .storm = 4s,
        .faults = {Fault::crash, Fault::hand_over}},
       {"restart with a regrouped backlog"}},
  };
}

Profiles order_profiles() {
  using enum QueueKind;
  return {
      {"order_keys",
       {.nodes = 3,
        .queues = {ordered, ordered_retries},
        .publishers = 1,
        .storm = 4s,
        .faults = {Fault::crash, Fault::hand_over, Fault::hand_over, Fault::reset_streams}},
       {"message waits for its key", "keys continue with a new leader"}},
      {"order_keys_in_a_storm",
       {.queues = {ordered, ordered_retries},
        .link_credit = true,
        .storm = 6s,
        .faults = mixed_faults()},
       {"key overtakes another"}},
  };
}

Profiles transaction_profiles() {
  using enum QueueKind;
  return {
      {"transactions",
       {.nodes = 3,
        .groups = 3,
        .queues = {transactional, plain, rejects},
        .publishers = 1,
        .storm = 3s,
        .faults = {Fault::crash}},
       {"transaction committed", "transaction refused", "transaction rolled back",
        "node lost before the settles"}},
      {"interrupted_settles",
       {.nodes = 3,
        .queues = {transactional},
        .publishers = 1,
        .storm = 10s,
        .faults = {Fault::declare_dead}},
       {"node lost within the settles", "settles in doubt"}},
      {"atomic_commits",
       {.nodes = 3,
        .groups = 3,
        .queues = {plain},
        .publishers = 0,
        .atomic_clients = true,
        .storm = 10s,
        .faults = {Fault::isolate_beyond_grace}},
       {"atomic commit", "atomic commit refused", "atomic commit across groups", "partial commit",
        "atomic commit with a stale ack", "atomic commit after it was resolved"}},
      {"atomic_commits_with_crashes",
       {.nodes = 3,
        .groups = 3,
        .queues = {plain},
        .publishers = 0,
        .atomic_clients = true,
        .storm = 3s,
        .faults = {Fault::crash}},
       {"client lost within an atomic commit"}},
  };
}

Profiles mqtt_profiles() {
  using enum QueueKind;
  return {
      {"retained_messages",
       {.nodes = 3, .queues = {plain}, .publishers = 0, .retained_messages = true, .warm_up = 5s},
       {"retained message read", "retained topic read after its deletion"}},
      {"mqtt_devices",
       {.nodes = 3, .queues = {plain}, .publishers = 0, .mqtt_devices = true, .warm_up = 6s},
       {"MQTT takeover", "MQTT will", "MQTT QoS 2 message", "MQTT duplicate discarded",
        "late MQTT subscription change", "late retained message"}},
      {"mqtt_failover",
       {.nodes = 3,
        .groups = 1,
        .queues = {plain},
        .publishers = 0,
        .mqtt_devices = true,
        .storm = 6s,
        .faults = {Fault::hand_over, Fault::hand_over, Fault::hand_over, Fault::crash}},
       {"leader elected while a will is due", "crash with an open MQTT session"}},
      {"mqtt_partitions",
       {.nodes = 3,
        .queues = {plain},
        .publishers = 0,
        .mqtt_devices = true,
        .storm = 4s,
        .faults = {Fault::isolate_beyond_grace}},
       {"replaced MQTT connection is still open"}},
      {"mqtt_subscribers",
       {.nodes = 3,
        .queues = {plain},
        .publishers = 0,
        .mqtt_devices = true,
        .mqtt_subscribers = true,
        .warm_up = 3s},
       {"MQTT QoS 2 delivery", "MQTT QoS 2 delivery repeated", "MQTT abandoned packet id"}},
  };
}

// A cluster of three nodes in which only bindings are made.
Plan quiet_plan(Scenario scenario) {
  return {.nodes = 3, .queues = {QueueKind::plain}, .publishers = 0, .scenario = scenario};
}

Profiles disk_profiles() {
  using enum QueueKind;
  return {
      {"truncated_log", quiet_plan(Scenario::truncated_log), {"synced writes lost"}},
      {"restore_beside_lagging_node",
       quiet_plan(Scenario::restore_beside_lagging_node),
       {"disk restored", "restored node is needed for a quorum"}},
      {"restore_with_different_witnesses",
       quiet_plan(Scenario::restore_with_different_witnesses),
       {"peers remember different lost runs"}},
      {"crash_after_rollback",
       quiet_plan(Scenario::crash_after_rollback),
       {"crash before a rollback was recorded"}},
      {"replaced_disk",
       {.nodes = 3, .queues = {plain}, .publishers = 1, .replaces_idle_disk = true},
       {"torn write beside a lost disk", "crash after a snapshot in an idle group",
        "replacement disk promoted"}},
      {"failing_replicas",
       {.nodes = 3,
        .groups = 1,
        .queues = {plain},
        .publishers = 1,
        .storm = 5s,
        .fails_replicas = true,
        .gives_up_group = true},
       {"suspended replica repaired", "corrected build resumes a replica", "group given up"}},
      {"hanging_reads",
       {.nodes = 3, .queues = {plain}, .publishers = 0, .storm = 3s, .hangs_reads = true},
       {"hanging reads", "hanging reads of a leader"}},
      {"stalled_disk",
       {.nodes = 3, .groups = 3, .queues = {plain}, .publishers = 0, .stalls_disk = true},
       {"bound beside a node without a lease"}},
  };
}

Profiles catch_up_profiles() {
  using enum Fault;
  const Plan stormy{.nodes = 3,
                    .groups = 1,
                    .caches_little_log = true,
                    .queues = {QueueKind::stream, QueueKind::plain},
                    .publishers = 2,
                    .storm = 10s,
                    .faults = {crash, isolate, hand_over, fill_disk},
                    .load_while_healing = 3s};
  Plan recovery = stormy;
  recovery.storm = 0ms;
  recovery.scenario = Scenario::recovery_during_transfer;
  return {{"catching_up",
           stormy,
           {"old log read ahead",
            "entries listed in several windows",
            "listed entry is deleted before it is sent",
            "follower keeps its own entries",
            "follower is ahead of the leader's snapshot",
            "snapshot stream breaks",
            "leader crashes within a transfer",
            "follower crashes within a transfer",
            "crash while a snapshot is loaded",
            "install cancelled",
            "transfer resumed",
            "transfer resumed after a crash",
            "transfer resumed by another leader",
            "part overlaps staged entries",
            "part would leave a gap",
            "state arrives without its entries",
            "log replaces staged entries",
            "log kept while a state is sent",
            "state is sent despite a lack of space",
            "snapshot from 0.5.0",
            "snapshot for 0.5.0"}},
          {"recovery_during_transfer", recovery, {"staged entries meet a forced recovery"}}};
}

Profiles membership_profiles() {
  using enum QueueKind;
  return {
      {"membership",
       {.queues = {plain},
        .publishers = 1,
        .storm = 12s,
        .faults = mixed_faults(),
        .changes_members = true,
        .forces_recovery = true},
       {"node joined", "node left", "node lost and forgotten", "disk replaced", "leave cancelled",
        "replica deleted", "group added", "change during a change", "add_member", "delete_member",
        "transfer_leadership", "rebalance", "drain", "forced recovery"}},
      {"contested_name",
       quiet_plan(Scenario::contested_name),
       {"name requested during a rival's registration", "name taken during its check"}},
      {"forgotten_leader",
       {.nodes = 5,
        .groups = 1,
        .queues = {plain},
        .publishers = 0,
        .scenario = Scenario::forgotten_leader},
       {"node that is being removed leads the catalog"}},
  };
}

Profiles move_profiles() {
  const Plan calm{.nodes = 3,
                  .groups = 3,
                  .queues = {QueueKind::plain},
                  .publishers = 0,
                  .moves_queues = true,
                  .storm = 5s,
                  .calm = true};
  Plan stormy = calm;
  stormy.calm = false;
  stormy.faults = mixed_faults();
  stormy.faults.insert(stormy.faults.end(), 4, Fault::hand_over);
  return {{"calm_moves",
           calm,
           {"queue moved without faults", "queue moved within a publisher's turn",
            "queue moved within a transaction", "large message committed during two switches",
            "large message rolled back during a switch"}},
          {"moves",
           stormy,
           {"queue moved", "queue moved with unacknowledged messages", "switch aborted",
            "crash during a switch", "source's leader changed during a switch",
            "queue deleted while it moves", "queue purged while it moves"}}};
}

Profiles log_profiles() {
  using enum Fault;
  const Plan crashes{.nodes = 3,
                     .groups = 1,
                     .queues = {QueueKind::plain},
                     .publishers = 0,
                     .uses_logs = true,
                     .warm_up = 3s,
                     .storm = 5s,
                     .faults = {crash, crash_all, hand_over, reset_streams}};
  Plan stormy = crashes;
  stormy.nodes = 5;
  stormy.publishers = 1;
  stormy.faults = mixed_faults();
  return {
      {"logs",
       crashes,
       {"batch stored", "batch began with duplicates", "batch had only duplicates",
        "batch refused after a lost one", "batch read from its parts", "log read on a follower",
        "log read from an evicted page", "log reader overtaken by retention",
        "restart from a snapshot with producers", "sequenced batch repeated",
        "sequenced batch repeated too late for its offset", "sequence wrapped around",
        "sequenced batch refused after a lost one", "unknown producer refused after a lost batch",
        "restart from a snapshot with sequenced producers", "restart with regrouped rows"}},
      {"logs_in_a_storm", stormy, {"log read without a replica"}}};
}

Profiles compaction_profiles() {
  using enum Fault;
  const Plan crashes{.nodes = 3,
                     .groups = 1,
                     .queues = {QueueKind::plain},
                     .publishers = 0,
                     .compacts_topic = true,
                     .warm_up = 3s,
                     .storm = 4s,
                     .faults = {crash, crash_all, hand_over, reset_streams}};
  return {{"compaction",
           crashes,
           {"replaced record removed", "tombstone removed", "cleaner's map was full",
            "cleaned batch read from its parts", "leader changed during a pass of the cleaner",
            "restart with a cleaned topic", "compacted topic became clean"}}};
}

Profiles group_profiles() {
  using enum Fault;
  return {{"groups",
           {.nodes = 3,
            .groups = 1,
            .queues = {QueueKind::plain},
            .publishers = 0,
            .uses_groups = true,
            .warm_up = 3s,
            .storm = 8s,
            .faults = {isolate, isolate, isolate, crash, crash_all, hand_over, reset_streams}},
           {"group member assigned", "group member timed out", "commit of a superseded member",
            "static member replaced without a rebalance",
            "commit overtaken while its node was cut off"}}};
}

Profiles kafka_transaction_profiles() {
  using enum Fault;
  Plan quiet = quiet_plan(Scenario::none);
  quiet.groups = 3;
  quiet.kafka_transactions = true;
  Plan stormy = quiet;
  quiet.warm_up = 10s;
  stormy.storm = 8s;
  stormy.faults = {isolate, isolate, crash, crash_all, hand_over, reset_streams, declare_dead};
  return {{"kafka_transactions",
           quiet,
           {"Kafka transaction committed", "aborted records skipped",
            "read held back by an open transaction", "fetch meets a pending offset",
            "transactional record replaced", "transactional batch repeated",
            "late transactional batch refused", "late EndTxn has an old epoch",
            "late EndTxn meets an unseen transaction", "zombie producer fenced",
            "producer fenced after its timeout", "operator aborts a Kafka transaction"}},
          {"kafka_transactions_in_a_storm",
           stormy,
           {"leader elected while a Kafka transaction is open",
            "leader elected while markers are missing"}}};
}

Profiles consumer_group_profiles() {
  using enum Fault;
  Plan failover = quiet_plan(Scenario::consumer_failover);
  failover.groups = 1;
  failover.consumer_groups = true;
  Plan stormy = failover;
  stormy.scenario = Scenario::none;
  stormy.storm = 8s;
  stormy.faults = {isolate, crash, hand_over, reset_streams};
  return {
      {"consumer_groups",
       stormy,
       {"partition handed over", "consumer timed out", "response with a new epoch lost",
        "late heartbeat refused"}},
      {"consumer_failover",
       failover,
       {"static consumer restarted without a rebalance", "stable consumers lose their leader"}}};
}

Profiles archive_profiles() {
  using enum Fault;
  const Plan loaded{.nodes = 3,
                    .groups = 3,
                    .queues = {QueueKind::plain, QueueKind::stream, QueueKind::fills},
                    .publishers = 3,
                    .archives = true,
                    .warm_up = 3s};
  Plan stormy = loaded, slow = loaded, outage = loaded, hanging = loaded, failing = loaded;
  stormy.storm = 10s;
  stormy.faults = {crash,     isolate,   hand_over,  hand_over,
                   hand_over, slow_link, stall_disk, fill_disk};
  slow.scenario = Scenario::slow_holds;
  outage.groups = 1;
  outage.scenario = Scenario::long_bucket_outage;
  hanging.scenario = Scenario::hanging_upload;
  failing.groups = failing.publishers = 1;
  failing.storm = 10s;
  failing.fails_replicas = failing.gives_up_group = true;
  Plan deposed = quiet_plan(Scenario::deposed_leader);
  deposed.groups = 1;
  deposed.archives = true;
  return {
      {"archive",
       stormy,
       {"archive restored", "restore under faults", "restore from a base",
        "restore from a sparse log", "restore with trimmed entries", "restore after pruning",
        "older timeline pruned", "restored node serves",
        "restored node delivers a confirmed message", "bucket outage", "failed put takes effect",
        "put takes effect after a crash", "record arrives after a later one",
        "moments written after a delay", "archive continues with a new coordinator"}},
      {"archive_on_slow_links", slow, {"entry appended while a cut begins"}},
      {"archive_in_an_outage", outage, {"long bucket outage", "gap in the archive"}},
      {"archive_with_a_deposed_leader", deposed, {"hold beside a deposed leader"}},
      {"archive_with_hanging_reads", hanging, {"upload's reads hang"}},
      {"archive_with_a_failed_group", failing, {"restore with a failed group"}}};
}

Profiles drill_profiles() {
  const auto drill = [](std::string_view name, Drill which, std::string_view rare_case) {
    Plan plan = quiet_plan(Scenario::none);
    plan.drill = which;
    return Profile{name, std::move(plan), {rare_case}};
  };
  const auto with_nodes = [](std::optional<std::uint32_t> nodes, Profile profile) {
    profile.plan.nodes = nodes;
    return profile;
  };
  using enum Drill;
  return {
      drill("killed_node", killed_node, "drill: killed node"),
      drill("silent_node", silent_node, "drill: silent node"),
      drill("firewall_around_leader", firewall_around_leader, "drill: firewall around the leader"),
      drill("firewall_between_two_nodes", firewall_between_two_nodes,
            "drill: firewall between two nodes"),
      drill("planned_handover", planned_handover, "drill: planned handover"),
      drill("queue_without_consumers", queue_without_consumers, "drill: queue without consumers"),
      drill("disconnected_timeout", disconnected_timeout, "drill: disconnected timeout"),
      drill("auto_delete", auto_delete, "drill: auto-delete"),
      drill("idle_group", idle_group, "new link drained in an idle group"),
      drill("paused_queue", paused_queue, "drill: paused queue"),
      with_nodes(std::nullopt, drill("broken_link", broken_link, "drill: broken link")),
      drill("flapping_link", flapping_link, "drill: flapping link"),
      with_nodes(5, drill("stranded_node", stranded_node, "node is stranded")),
  };
}

const Profile* find_profile_if(const auto& matches) {
  const auto found = std::ranges::find_if(profiles(), matches);
  return found == profiles().end() ? nullptr : &*found;
}

}  // namespace

const std::vector<Profile>& profiles() {
  static const Profiles all = [] {
    Profiles joined;
    for (const Profiles& part :
         {fault_profiles(), queue_profiles(), consumer_profiles(), order_profiles(),
          transaction_profiles(), mqtt_profiles(), disk_profiles(), catch_up_profiles(),
          membership_profiles(), move_profiles(), log_profiles(), compaction_profiles(),
          group_profiles(), kafka_transaction_profiles(), consumer_group_profiles(),
          archive_profiles(), drill_profiles()})
      joined.insert(joined.end(), part.begin(), part.end());
    return joined;
  }();
  return all;
}

const Profile* find_profile(std::string_view name) {
  return find_profile_if([name](const Profile& profile) { return profile.name == name; });
}

const Profile* profile_of_case(std::string_view rare_case) {
  return find_profile_if([rare_case](const Profile& profile) {
    return std::ranges::count(profile.cases, rare_case) > 0;
  });
}

Plan mixed_plan(std::uint64_t seed) {
  Plan plan{.warm_up = 3s, .storm = std::nullopt, .faults = mixed_faults()};
  plan.load_while_healing = 3s;
  for (const Feature* feature : features_of(seed))
    plan.*feature->flag = true;
  if (plan.moves_queues) plan.groups = 3;
  return plan;
}

Plan calm_plan(Plan plan) {
  plan.calm = true;
  plan.changes_members = plan.restores_disk = plan.hangs_reads = false;
  plan.replaces_idle_disk = plan.stalls_disk = false;
  plan.scenario = Scenario::none;
  plan.forces_recovery = plan.idles = plan.draws_drill = false;
  plan.drill.reset();
  return plan;
}

}  // namespace warren::simulation
