// Readings: this node's share of all metrics, taken at about the same time. A sum over the nodes
// counts everything once. Pure values: one thread at a time.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/archive/status.h"
#include "broker/base/clock.h"
#include "broker/catalog/snapshot.h"
#include "broker/inspect/cluster_rows.h"
#include "broker/inspect/ledger/ledger_row.h"
#include "broker/inspect/ledger/queue_loss.h"
#include "broker/inspect/link_problems.h"
#include "broker/inspect/listings.h"
#include "broker/inspect/log/log_state.h"
#include "broker/inspect/usage/usage_rows.h"
#include "broker/metrics/cleaner_meter.h"
#include "broker/metrics/counts.h"
#include "broker/metrics/pause_meter.h"
#include "broker/metrics/store_meter.h"
#include "broker/metrics/use.h"
#include "broker/metrics/vhost_storage.h"
#include "broker/runtime/limits/heap_usage.h"

namespace warren::prometheus {

using Flows = metrics::Counts<metrics::Flow>;

// Bounds the series, and therefore the alerts, about stuck consumers and about old backlogs.
inline constexpr std::size_t max_named_queues = 10;

struct AuthBackendReading {
  bool is_unavailable = false;
  std::uint64_t failures = 0;
};

struct NodeReading {
  inspect::Node self;
  std::string rabbitmq_version;
  bool serving = false;
  std::uint64_t sockets = 0, most_sockets = 0;  // of AMQP clients
  std::uint64_t unreachable_peers = 0, members_without_pod = 0;
  std::uint64_t dropped_events = 0, dropped_log_lines = 0;
  std::uint64_t started_s = 0;  // since the Unix epoch
  double cpu_s = 0;
  std::vector<double> reactor_cpu_s;
  std::optional<runtime::HeapUsage> heap;
  std::uint64_t index_bytes = 0;
  std::map<std::string, AuthBackendReading> auth_backends{
      {"http", {}}, {"ldap", {}}, {"oauth2", {}}};
  std::vector<inspect::Certificate> certificates;
  std::vector<inspect::RevocationList> revocation_lists;
  bool certificate_alarm = false;
};

struct StoreReading {
  metrics::Syncs syncs;
  BootTime write_age{};
  std::uint64_t scrubbed_bytes = 0, damaged_files = 0, repaired_entries = 0;
};

// A group that has a replica on this node.
struct GroupReading {
  GroupId id;
  bool leads = false;
  std::uint64_t term = 0, written = 0, commit = 0, applied = 0, snapshot = 0;
  std::uint64_t elections = 0;
  BootTime since_majority{}, last_commit_time{};
  metrics::Histogram commit_times_ns{};
  bool is_suspended = false;
};

// A member of a group that this node leads, including this node.
struct ReplicaReading {
  GroupId group;
  std::string node;
  std::uint64_t lag = 0;
  bool up = false;
};

// A queue that this node leads.
struct QueueReading {
  const catalog::QueueInfo* info = nullptr;
  std::uint64_t ready = 0, unacknowledged = 0, consumers = 0;
  std::uint64_t ready_bytes = 0, unacknowledged_bytes = 0;
  std::uint64_t delayed = 0, dead = 0, delayed_bytes = 0;
  inspect::QueueAges ages{};
};

// A queue that this node leads, and whose ledger is known.
struct LedgerReading {
  const catalog::QueueInfo* info = nullptr;
  inspect::LedgerRow ledger;
};

// The messages that have ended with deleted queues, in a group that this node leads.
struct EndedReading {
  std::string vhost;
  GroupId group;
  std::uint64_t messages = 0;
};

struct LedgerReadings {
  // These two are filled only if the scrape lists objects.
  std::vector<LedgerReading> queues;
  std::vector<EndedReading> ended;
  std::vector<inspect::QueueLoss> losses;
  metrics::Counts<inspect::LossKind> lost;
};

// What this node's clients have done with a queue, wherever it is led.
struct QueueFlow {
  const catalog::QueueInfo* info = nullptr;
  Flows flow{};
};

struct ExchangeFlow {
  std::string vhost, name;
  Flows flow{};
};

struct ConnectionReading {
  std::string name;
  std::uint64_t received_bytes = 0, sent_bytes = 0, unsent_bytes = 0;
  std::uint64_t reads = 0, writes = 0, channels = 0;
};

struct CallCounts {
  std::uint64_t reads = 0, writes = 0;
};

struct ChannelReading {
  std::string name, vhost;
  std::uint64_t consumers = 0, unacknowledged = 0, unconfirmed = 0;
  std::uint64_t uncommitted = 0, uncommitted_acks = 0;
  std::uint64_t prefetch = 0, global_prefetch = 0;
  Flows flow{};
};

struct ClientReadings {
  metrics::Totals totals;
  metrics::Logins http_logins;
  metrics::Counts<metrics::ByteDirection> bytes;
  CallCounts socket_calls;  // closed connections too; only where the scrape wants sums
  std::vector<ConnectionReading> connections;
  std::vector<ChannelReading> channels;
  // Filled only if the scrape lists objects.
  std::vector<QueueFlow> queues;
  std::vector<ExchangeFlow> exchanges;
};

struct RetainedReading {
  std::string vhost;
  std::uint64_t messages = 0, payload_bytes = 0, memory_bytes = 0, refused = 0;
};

struct StreamLag {
  std::string vhost, queue;
  std::uint64_t records = 0;
};

struct StreamReadings {
  std::vector<StreamLag> consumers;  // of the streams that this node's clients read
  // Of the streams that this node leads.
  std::vector<StreamLag> offsets;
  std::vector<inspect::LogLag> behind;  // the worst first
  bool is_complete = true;              // false: the leader of some stream did not answer
};

struct KafkaGroup {
  std::string vhost, name;
  std::uint64_t members = 0, rebalancing_ms = 0;
};

struct KafkaGroupLag {
  std::string vhost, group, topic;
  std::uint64_t records = 0;
};

struct KafkaTransaction {
  std::string vhost, transactional_id;
  std::uint64_t open_ms = 0;
};

// Of the partitions that this node leads, and of the groups that it coordinates.
struct KafkaReadings {
  std::uint64_t topics = 0, partitions = 0, unknown_lags = 0;
  std::vector<KafkaGroup> groups;
  // The worst first.
  std::vector<KafkaGroupLag> lags, behind;
  std::vector<KafkaGroup> rebalancing;
  std::vector<KafkaTransaction> old_transactions;
};

// Of the links that this node owns.
struct FederationReadings {
  std::map<std::string, std::uint64_t> links_by_status{
      {"blocked", 0}, {"error", 0}, {"paused", 0}, {"running", 0}, {"starting", 0}};
  std::uint64_t backlog = 0;
  inspect::LinkFindings findings;
};

struct UsageReadings {
  std::vector<inspect::OwnerUsage> vhosts, users;  // only if the scrape lists objects
  std::vector<metrics::LimitRefusal> refusals;
};

struct Readings {
  // Rows point into it. Empty while the node has no cluster.
  std::shared_ptr<const catalog::Snapshot> catalog = std::make_shared<catalog::Snapshot>();
  NodeReading node;
  StoreReading store;
  std::vector<GroupReading> groups;
  std::vector<ReplicaReading> replicas;
  inspect::CatchUpState catch_up;
  std::vector<QueueReading> queues;
  std::vector<const catalog::QueueInfo*> followed_queues;  // led by another node
  metrics::Deaths deaths{};
  std::uint64_t ignored_acks = 0;
  LedgerReadings ledgers;
  ClientReadings clients;
  StreamReadings streams;
  KafkaReadings kafka;
  FederationReadings federation;
  UsageReadings usage;
  metrics::CleanerReading cleaner;
  archive::Status archive_status;  // of the whole cluster
  metrics::Pauses archive_pauses;
  std::vector<RetainedReading> retained;
  std::vector<metrics::VhostStorage> storage;  // of the whole cluster
  inspect::OverdueQueues overdue;  // the worst first; only `max_named_queues` have names
};

}  // namespace warren::prometheus
