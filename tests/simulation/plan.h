// Plan: what one run consists of. Whatever a plan leaves open is drawn from the seed. Plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "broker/base/clock.h"
#include "tests/simulation/clients/queue_kinds.h"

namespace warren::simulation {

// One step of a storm.
enum class Fault : std::uint8_t {
  crash,
  crash_all,
  isolate,
  cut_link,
  declare_dead,
  rivals,
  slow_link,
  stall_disk,
  reset_streams,
  hand_over,
  isolate_beyond_grace,  // the node's consumers lose their messages, but it is not declared dead
  delay_replies,         // to a node that is declared dead meanwhile
  fill_disk,             // it is short of space for a while, but takes all writes
};

// A fixed sequence of faults that a storm would rarely produce. It starts in a healthy cluster.
enum class Scenario : std::uint8_t {
  none,
  restart_with_backlog,
  second_vote_request,
  truncated_log,
  restore_beside_lagging_node,
  restore_with_different_witnesses,
  crash_after_rollback,
  contested_name,
  forgotten_leader,
  consumer_failover,
  recovery_during_transfer,
  // These need Plan::archives.
  long_bucket_outage,
  deposed_leader,
  hanging_upload,
  slow_holds,
};

// See FailoverDrills.
enum class Drill : std::uint8_t {
  killed_node,
  silent_node,
  firewall_around_leader,
  firewall_between_two_nodes,
  planned_handover,
  queue_without_consumers,
  disconnected_timeout,
  auto_delete,
  idle_group,
  paused_queue,
  broken_link,
  flapping_link,
  stranded_node,
};

// The fields are in the order of a run's phases.
struct Plan {
  std::optional<std::uint32_t> nodes;
  std::optional<std::uint32_t> groups;
  bool caches_little_log = false;  // so a member that was absent needs the disk, or a snapshot

  std::vector<QueueKind> queues;  // empty: drawn
  std::optional<std::uint32_t> publishers;
  bool history = false;
  bool order_keys = false;   // adds such a queue to the drawn ones
  bool link_credit = false;  // for most consumers, instead of a prefetch count
  bool only_gets = false;
  bool pushes_streams = false;  // they have a compaction key, so their readers do not pull
  bool retained_messages = false;
  bool edits_messages = false;      // see QueueEditor
  bool moves_queues = false;        // see MovingQueues. REQUIRES: two groups
  bool uses_logs = false;           // see LogClients
  bool compacts_topic = false;      // see CompactedTopic
  bool uses_groups = false;         // see GroupClients
  bool kafka_transactions = false;  // see TransactionClients
  bool consumer_groups = false;     // see ConsumerClients
  bool atomic_clients = false;
  bool mqtt_devices = false;
  bool mqtt_subscribers = false;
  bool transient_queues = false;  // see TransientQueues
  bool archives = false;          // see ArchiveOperator

  Milliseconds warm_up{1500};
  // Packets are lost and delayed from the start until the storm ends. 0: no storm, and no such
  // faults. Without a value, the length is drawn.
  std::optional<Milliseconds> storm = Milliseconds(0);
  std::vector<Fault> faults;  // each step of the storm draws one
  std::uint64_t stream_loss_per_mille = 1;
  bool changes_members = false;
  bool forces_recovery = false;  // after the storm; a shorter storm follows
  bool restores_disk = false;
  bool fails_replicas = false;
  bool gives_up_group = false;  // needs three nodes
  bool hangs_reads = false;     // in the storm, and again at the end
  Milliseconds load_while_healing{0};
  Scenario scenario = Scenario::none;

  // After the queues are drained.
  bool idles = false;
  bool replaces_idle_disk = false;
  std::optional<Drill> drill;
  bool draws_drill = false;  // instead of `drill`
  bool stalls_disk = false;

  bool calm = false;  // nothing goes wrong, so the checkers allow less
};

}  // namespace warren::simulation
