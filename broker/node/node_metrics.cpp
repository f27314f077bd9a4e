#include "broker/node/node_metrics.h"

#include <algorithm>
#include <ctime>
#include <deque>
#include <iterator>
#include <map>
#include <utility>

#include "broker/catalog/vhost_key.h"
#include "broker/inspect/node/ages/age_queries.h"
#include "broker/inspect/node/ledger/ledger_readings.h"
#include "broker/inspect/usage/usage_totals.h"
#include "broker/node/backup/node_archive.h"
#include "broker/node/metrics/age_readings.h"
#include "broker/node/metrics/kafka_readings.h"
#include "broker/node/metrics/link_readings.h"
#include "broker/node/metrics/scrape_login.h"
#include "broker/node/metrics/stream_readings.h"
#include "broker/node/metrics/usage_readings.h"
#include "broker/protocols/prometheus/server.h"
#include "broker/protocols/prometheus/socket_calls.h"
#include "broker/runtime/limits/heap_usage.h"
#include "broker/runtime/log.h"
#include "broker/runtime/spare_port.h"
#include "broker/runtime/system_clock.h"
#include "broker/service/stats/traffic.h"
#include "broker/service/storage_limit/storage_accounts.h"
#include "storage/integrity/damage_reports.h"

namespace warren {

namespace {

using prometheus::Readings;

// How long a scrape may occupy a reactor that serves clients at a time.
constexpr Milliseconds slice_time{1};
constexpr std::size_t items_between_clocks = 128;

double thread_cpu_s() {
  timespec used{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) / 1e9;
}

template <typename Source>
void add_flows(prometheus::Flows& flows, const Source& value_of) {
  for (std::size_t kind = 0; kind < flows.values.size(); ++kind)
    flows.values[kind] += value_of(static_cast<metrics::Flow>(kind));
}

// One scrape's pass over the reactors. It runs on one reactor at a time, so it needs no lock, and
// it yields to clients after each slice.
class MetricsRound : public std::enable_shared_from_this<MetricsRound> {
 public:
  MetricsRound(prometheus::Scrape scrape, Readings readings, runtime::Reactor& worker,
               std::function<void(Readings)> done);

  // Plans the round on the worker; go() then runs it.
  void visit(const cluster::Lanes& lanes, const QueueWatch& watch);
  void visit(service::ReactorContext& broker);
  void list_clients(const service::ClientRegistry& registry, prometheus::SocketCalls& calls);
  void go();

 private:
  struct Step {
    runtime::Scheduler& reactor;
    std::size_t items;
    std::function<void(std::size_t item)> read;
    std::size_t next = 0;
  };

  void run_slice();
  void read_groups(cluster::Lane& lane);
  void read_retained(cluster::Lane& lane);
  void read_deaths(const metrics::Deaths& deaths);
  void read_losses(const inspect::LossWatch& losses);
  void read_ended_messages(cluster::Lane& lane);
  bool wants_ledgers() const { return scrape_.lists_objects() && scrape_.wants("queue_ledger"); }
  void read_queue(cluster::Lane& lane, const catalog::QueueInfo& queue);
  void read_totals(service::ReactorContext& broker);
  void read_flow(const service::Traffic& traffic, std::size_t queue);
  void read_connection(service::ClientDescription& client);
  void finish();

  const prometheus::Scrape scrape_;
  Readings readings_;
  runtime::Reactor& worker_;
  const std::function<void(Readings)> done_;
  std::deque<Step> steps_;
  std::vector<const catalog::QueueInfo*> queues_;  // the queues that the scrape wants
  std::vector<std::uint32_t> flow_rows_;           // for each of them: its row + 1; 0: none yet
  std::map<std::pair<std::string, std::string>, prometheus::Flows> exchanges_;
};

MetricsRound::MetricsRound(prometheus::Scrape scrape, Readings readings, runtime::Reactor& worker,
                           std::function<void(Readings)> done)
    : scrape_(std::move(scrape)),
      readings_(std::move(readings)),
      worker_(worker),
      done_(std::move(done)) {
  readings_.catalog->for_each_vhost(
      [this](const catalog::VhostInfo& vhost) { readings_.retained.push_back({vhost.name}); });
  if (!scrape_.wants_some("queue")) return;
  readings_.catalog->visit_queues([this](const catalog::QueueInfo& queue) {
    if (!queue.hidden() && scrape_.wants_queue(queue.vhost, queue.name)) queues_.push_back(&queue);
  });
  // Reserve now, so that no reactor copies the rows as they grow. Unused capacity is never
  // resident.
  readings_.queues.reserve(queues_.size());
  if (!scrape_.lists_objects()) return;
  readings_.followed_queues.reserve(queues_.size());
  readings_.clients.queues.reserve(queues_.size());
  flow_rows_.resize(queues_.size());
  if (wants_ledgers()) readings_.ledgers.queues.reserve(queues_.size());
}

void MetricsRound::visit(const cluster::Lanes& lanes, const QueueWatch& watch) {
  for (std::size_t i = 0; i < lanes.size(); ++i) {
    cluster::Lane& lane = lanes.at(i);
    steps_.push_back({lane.reactor(), 1, [this, &lane, &watch, i](std::size_t) {
                        readings_.node.reactor_cpu_s.push_back(thread_cpu_s());
                        read_groups(lane);
                        read_retained(lane);
                        read_deaths(watch.deaths(i));
                        if (scrape_.wants_totals()) read_losses(watch.losses(i));
                        if (wants_ledgers()) read_ended_messages(lane);
                        readings_.ignored_acks += watch.ignored_acks(i);
                      }});
    steps_.push_back({lane.reactor(), queues_.size(),
                      [this, &lane](std::size_t queue) { read_queue(lane, *queues_[queue]); }});
  }
}

void MetricsRound::visit(service::ReactorContext& broker) {
  steps_.push_back({broker.reactor(), 1, [this, &broker](std::size_t) { read_totals(broker); }});
  steps_.push_back({broker.reactor(), flow_rows_.size(),
                    [this, &broker](std::size_t queue) { read_flow(broker.traffic(), queue); }});
}

void MetricsRound::list_clients(const service::ClientRegistry& registry,
                                prometheus::SocketCalls& calls) {
  registry.list(
      {}, [self = shared_from_this(), &calls](std::vector<service::ClientDescription> listings) {
        self->worker_.post([self, &calls, listings = std::move(listings)]() mutable {
          for (service::ClientDescription& client : listings)
            self->read_connection(client);
          prometheus::ClientReadings& clients = self->readings_.clients;
          if (!self->scrape_.lists_objects())
            clients.socket_calls = calls.update(clients.connections);
          self->go();
        });
      });
}

void MetricsRound::go() {
  if (steps_.empty()) return worker_.post([self = shared_from_this()] { self->finish(); });
  steps_.front().reactor.post([self = shared_from_this()] { self->run_slice(); });
}

void MetricsRound::run_slice() {
  Step& step = steps_.front();
  const BootTime until = step.reactor.now() + slice_time;
  while (step.next < step.items) {
    step.read(step.next++);
    if (step.next % items_between_clocks == 0 && step.reactor.now() >= until) return go();
  }
  steps_.pop_front();
  go();
}

void MetricsRound::read_groups(cluster::Lane& lane) {
  for (const raft_group::GroupListing& listing : lane.groups().listing()) {
    const raft::Status& status = listing.status;
    const raft_group::Group& group = *lane.groups().find(listing.group);
    const raft_group::GroupMeter& meter = group.meter();
    readings_.groups.push_back({listing.group, status.is_leader, status.term.value,
                                status.durable.value, status.commit.value, status.applied.value,
                                group.snapshots().index().value, meter.elections(),
                                meter.since_majority(lane.reactor().now()),
                                status.is_leader ? meter.last_commit_time() : BootTime(0),
                                meter.commit_times_ns(), group.is_suspended()});
    const auto add_replica = [&](raft::MemberId member, raft::Index match, bool up) {
      const catalog::NodeInfo* node = readings_.catalog->node(NodeId(member.node));
      const auto named = [&](const prometheus::ReplicaReading& other) {
        return other.group == listing.group && other.node == node->name;
      };
      // While a node's disk is replaced, both the old one and the new one may be members.
      if (node == nullptr || std::ranges::any_of(readings_.replicas, named)) return;
      const std::uint64_t lag = status.commit.value - std::min(match, status.commit).value;
      readings_.replicas.push_back({listing.group, node->name, lag, up});
    };
    if (status.is_leader) add_replica(status.leader, status.durable, true);
    for (const raft::MemberProgress& member : listing.progress)
      add_replica(member.member, member.match, member.recently_active);
  }
}

void MetricsRound::read_retained(cluster::Lane& lane) {
  for (prometheus::RetainedReading& row : readings_.retained) {
    const catalog::QueueInfo* store = readings_.catalog->retained_store(row.vhost);
    queue_group::QueueReplica* replica = store ? lane.queues().find(store->group) : nullptr;
    if (replica == nullptr) continue;
    const queue::QueueRecord* record = replica->state().machine().find(store->id);
    if (record == nullptr || !record->index) continue;
    row.messages = record->messages.size();
    row.payload_bytes = record->messages.octets();
    row.memory_bytes = record->index->memory_bytes() + record->messages.memory_octets();
    row.refused = record->index->refusals();
  }
}

void MetricsRound::read_deaths(const metrics::Deaths& deaths) {
  for (std::size_t type = 0; type < deaths.size(); ++type)
    for (std::size_t strategy = 0; strategy < deaths[type].size(); ++strategy)
      readings_.deaths[type][strategy] += deaths[type][strategy];
}

void MetricsRound::read_losses(const inspect::LossWatch& losses) {
  std::ranges::move(losses.current(), std::back_inserter(readings_.ledgers.losses));
  readings_.ledgers.lost += losses.totals();
}

void MetricsRound::read_ended_messages(cluster::Lane& lane) {
  std::map<queue::VhostKey, const std::string*> names;
  readings_.catalog->for_each_vhost([&](const catalog::VhostInfo& vhost) {
    if (scrape_.wants_vhost(vhost.name)) names.emplace(catalog::key_of(vhost), &vhost.name);
  });
  for (const EndedInGroup& group : inspect::ended_in_led_groups(lane))
    for (const auto& [vhost, messages] : group.vhosts)
      if (const auto name = names.find(vhost); name != names.end())
        readings_.ledgers.ended.push_back({*name->second, group.group, messages});
}

void MetricsRound::read_queue(cluster::Lane& lane, const catalog::QueueInfo& queue) {
  queue_group::QueueReplica* replica = lane.queues().find(queue.group);
  if (replica == nullptr) return;
  const std::optional<queue::QueueCounts> led = listed_counts(lane, queue);
  if (!led) {
    if (scrape_.lists_objects()) readings_.followed_queues.push_back(&queue);
    return;
  }
  const queue::QueueCounts& counts = *led;
  const std::uint64_t held_bytes = counts.unacknowledged > 0 ? counts.unacknowledged_bytes : 0;
  readings_.queues.push_back({&queue, counts.ready, counts.unacknowledged, counts.consumers,
                              counts.ready_bytes, held_bytes, counts.delayed, counts.dead,
                              counts.delayed_bytes});
  if (!wants_ledgers()) return;
  auto ledger =
      inspect::ledger_row_of(*readings_.catalog, replica->state().machine().find(queue.id));
  if (ledger.is_known) readings_.ledgers.queues.push_back({&queue, std::move(ledger)});
}

void MetricsRound::read_totals(service::ReactorContext& broker) {
  prometheus::ClientReadings& clients = readings_.clients;
  clients.totals += broker.totals();
  std::ranges::move(broker.traffic().refusals().read(broker.catalog(), broker.reactor().now()),
                    std::back_inserter(readings_.usage.refusals));
  clients.bytes += broker.traffic().bytes_of_deleted_vhosts();
  for (const auto& [vhost, traffic] : broker.traffic().vhosts()) {
    for (const metrics::ByteDirection way :
         {metrics::ByteDirection::received, metrics::ByteDirection::sent})
      clients.bytes[way] += traffic->bytes.value(way);
    if (!scrape_.lists_objects() || !scrape_.wants("exchange_metrics")) continue;
    if (!scrape_.wants_vhost(vhost)) continue;
    for (const auto& [name, meter] : traffic->exchanges)
      add_flows(exchanges_[{vhost, name}], std::bind_front(&service::FlowMeter::value, &meter));
  }
}

void MetricsRound::read_flow(const service::Traffic& traffic, std::size_t queue) {
  const service::QueueTraffic* counted = traffic.find(queues_[queue]->id);
  if (counted == nullptr) return;
  std::vector<prometheus::QueueFlow>& rows = readings_.clients.queues;
  if (flow_rows_[queue] == 0) {
    rows.push_back({queues_[queue]});
    flow_rows_[queue] = static_cast<std::uint32_t>(rows.size());
  }
  add_flows(rows[flow_rows_[queue] - 1].flow,
            std::bind_front(&service::FlowMeter::value, &counted->flow));
}

void MetricsRound::read_connection(service::ClientDescription& client) {
  inspect::Connection& connection = client.row;
  if (!scrape_.wants_vhost(connection.vhost)) return;
  prometheus::ClientReadings& clients = readings_.clients;
  clients.connections.push_back({std::move(connection.name), connection.received_octets,
                                 connection.sent_octets, connection.unsent_octets,
                                 connection.more.reads, connection.more.writes,
                                 connection.channels});
  for (const service::ChannelDescription& description : client.channels) {
    const inspect::Channel& channel = description.row;
    clients.channels.push_back({channel.name(), channel.vhost, channel.consumer_count,
                                channel.messages_unacknowledged, channel.messages_unconfirmed,
                                channel.messages_uncommitted, channel.acks_uncommitted,
                                channel.prefetch_count, channel.global_prefetch_count});
    add_flows(clients.channels.back().flow,
              [&channel](metrics::Flow kind) { return channel.more.flow.at(kind); });
  }
}

void MetricsRound::finish() {
  for (const auto& [name, flow] : exchanges_)
    readings_.clients.exchanges.push_back({name.first, name.second, flow});
  std::ranges::sort(readings_.groups, {}, &prometheus::GroupReading::id);
  readings_.usage.refusals = inspect::total_refusals(readings_.usage.refusals);
  done_(std::move(readings_));
}

}  // namespace

Result<void> NodeMetrics::listen(const std::optional<net::Endpoint>& https) {
  const config::Settings& settings = parts_.settings;
  // The diagnosis needs the sync times even if there is no metrics port.
  parts_.committer.watch(
      [meter = parts_.local_node.store_meter()](const storage::WrittenBatch& batch) {
        meter->on_sync(batch.entries, batch.took, batch.bytes);
      });
  const bool has_plain = settings.prometheus.port != 0;
  if (!has_plain && !https) return {};
  socket_calls_ = std::make_shared<prometheus::SocketCalls>();
  prometheus::ServerOptions options;
  options.path = settings.prometheus_path;
  if (settings.prometheus_per_object) options.view = prometheus::View::per_object;
  if (settings.prometheus_needs_login) options.check_login = scrape_login(parts_.logins);
  if (has_plain && https) options.max_connections /= 2;
  if (has_plain)
    if (auto opened = listen_without_tls(options); !opened) return opened;
  if (!https) return {};
  options.https = https;
  const auto port = prometheus::listen(parts_.worker, std::move(options),
                                       std::bind_front(&NodeMetrics::read, this));
  if (!port) return fail(ReplyCode::internal_error, "prometheus.ssl.port: " + port.error().text);
  return {};
}

Result<void> NodeMetrics::listen_without_tls(prometheus::ServerOptions options) {
  const config::Settings& settings = parts_.settings;
  options.host = settings.prometheus.host;
  options.port = settings.prometheus.port;
  options.also_ipv6_loopback = settings.prometheus.also_ipv6_loopback;
  options.spare = !settings.prometheus_port_given;
  if (!options.spare) runtime::reclaim_port(options.port);
  const auto port = prometheus::listen(parts_.worker, std::move(options),
                                       std::bind_front(&NodeMetrics::read, this));
  if (port) return {};
  const std::string text = "metrics for Prometheus: " + port.error().text +
                           " (set prometheus.tcp.port to a free port, or to none)";
  if (settings.prometheus_port_given) return fail(ReplyCode::internal_error, text);
  runtime::log_warning("{}; this node continues without metrics", text);
  return {};
}

void NodeMetrics::on_loaded(const cluster::Lanes& lanes) {
  parts_.worker.post([this, &lanes] { lanes_ = &lanes; });
}

void NodeMetrics::on_serving(const service::ReactorContexts& contexts) {
  parts_.worker.post([this, &contexts] { contexts_ = &contexts; });
}

void NodeMetrics::read(const prometheus::Scrape& scrape, std::function<void(Readings)> done) {
  Readings readings;
  if (auto catalog = parts_.node_status.catalog()) readings.catalog = std::move(catalog);
  read_node(readings);
  readings.catch_up = parts_.node_status.catch_up();
  if (scrape.wants_totals())
    done = adding_link_readings(parts_.settings, parts_.inspector, std::move(done));
  if (contexts_ != nullptr)
    done = adding_kafka_readings(
        scrape, {parts_.settings, contexts_->all().front(), parts_.inspector, parts_.worker},
        std::move(done));
  if (lanes_ != nullptr) {
    done = adding_stream_readings(scrape, parts_.inspector, std::move(done));
    AgeSources sources{*lanes_, {}, parts_.worker, inspect::age_limits_of(parts_.settings)};
    if (contexts_ != nullptr) sources.contexts = contexts_->all();
    done = adding_usage_readings(scrape, {*lanes_, sources.contexts, {}}, parts_.worker,
                                 std::move(done));
    done = adding_age_readings(scrape, std::move(sources), std::move(done));
  }
  const auto round =
      std::make_shared<MetricsRound>(scrape, std::move(readings), parts_.worker, std::move(done));
  if (lanes_ != nullptr) round->visit(*lanes_, parts_.queue_watch);
  if (contexts_ != nullptr)
    for (const std::shared_ptr<service::ReactorContext>& broker : contexts_->all())
      round->visit(*broker);
  const auto front_end = parts_.health.front_end();
  if (front_end && (scrape.wants_some("connection") || scrape.wants_some("channel")))
    round->list_clients(front_end->clients, *socket_calls_);
  else
    round->go();
}

void NodeMetrics::read_node(Readings& readings) const {
  prometheus::NodeReading& node = readings.node;
  node.self = parts_.local_node.row();
  node.rabbitmq_version = parts_.settings.rabbitmq_version;
  node.serving = parts_.health.not_serving_reason().empty();
  node.certificates = parts_.health.certificates();
  node.revocation_lists = parts_.health.revocation_lists();
  node.certificate_alarm = parts_.health.has_certificate_alarm();
  for (const auto& server : parts_.auth_servers) {
    prometheus::AuthBackendReading& backend = node.auth_backends[server->backend()];
    backend.is_unavailable |= server->outage(runtime::boot_now()).has_value();
    backend.failures += server->failures();
  }
  node.most_sockets = parts_.settings.max_connections;
  if (const auto front_end = parts_.health.front_end()) {
    node.sockets = front_end->clients.connection_count();
    node.most_sockets = front_end->connection_limit;
  }
  const std::vector<NodeId> reached = parts_.wire.reachable_nodes();
  readings.catalog->for_each_node([&](const catalog::NodeInfo& member) {
    if (member.id != node.self.id && std::ranges::count(reached, member.id) == 0)
      ++node.unreachable_peers;
  });
  node.members_without_pod = parts_.health.members_without_pod().size();
  if (contexts_ != nullptr) {
    const service::EventLog::Drops& drops = contexts_->all().front()->events().drops();
    node.dropped_events = drops.events;
    node.dropped_log_lines = drops.log_lines;
    readings.storage = contexts_->all().front()->storage_accounts()->usage();
  }
  readings.cleaner = parts_.health.cleaner()->read();
  readings.archive_status = parts_.archive.status().value_or(archive::Status());
  readings.archive_pauses = parts_.archive.pauses();
  node.started_s = started_ms_ / 1000;
  node.cpu_s = static_cast<double>(std::clock()) / CLOCKS_PER_SEC;
  node.heap = runtime::heap_usage();
  node.index_bytes = parts_.health.index_memory()->bytes();
  readings.clients.http_logins = parts_.local_node.http_logins();
  const storage::DamageCounts& damage = storage::damage_counts(parts_.database);
  readings.store = {parts_.local_node.store_meter()->syncs(), parts_.committer.write_age(),
                    damage.scrubbed_bytes, damage.damaged_files, damage.repaired_entries};
}

}  // namespace warren
