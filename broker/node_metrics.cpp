#include "broker/node_metrics.h"

#include <algorithm>
#include <ctime>
#include <deque>
#include <map>
#include <utility>

#include "broker/protocols/prometheus/server.h"
#include "broker/runtime/log.h"
#include "broker/runtime/spare_port.h"
#include "broker/service/traffic.h"

namespace warren {

namespace {

using prometheus::Readings;

// Of a reactor that serves clients, at a time.
constexpr Milliseconds slice_time{1};
constexpr std::size_t items_between_clocks = 128;

template <typename Source>
void add_flows(prometheus::Flows& flows, const Source& value_of) {
  for (std::size_t kind = 0; kind < flows.values.size(); ++kind)
    flows.values[kind] += value_of(static_cast<metrics::Flow>(kind));
}

// One scrape's way over the reactors. It is on one of them at a time, so it needs no lock, and it
// leaves each to its clients after a slice.
class Round : public std::enable_shared_from_this<Round> {
 public:
  Round(prometheus::Scrape scrape, Readings readings, runtime::Reactor& worker,
        std::function<void(Readings)> done);

  // The plan, on the worker; then go().
  void visit(const cluster::Lanes& lanes, const QueueWatch& watch);
  void visit(service::Broker& broker);
  void list_clients(amqp091::ListenerGroup& front_end);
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
  void read_deaths(const metrics::Deaths& deaths);
  void read_queue(cluster::Lane& lane, const catalog::QueueInfo& queue);
  void read_totals(service::Broker& broker);
  void read_flow(const service::Traffic& traffic, std::size_t queue);
  void read_connection(amqp091::ConnectionListing& connection);
  void finish();

  const prometheus::Scrape scrape_;
  Readings readings_;
  runtime::Reactor& worker_;
  const std::function<void(Readings)> done_;
  std::deque<Step> steps_;
  std::vector<const catalog::QueueInfo*> queues_;  // that the scrape wants
  std::vector<std::uint32_t> flow_rows_;           // for each of them: its row + 1; 0: none yet
  std::map<std::pair<std::string, std::string>, prometheus::Flows> exchanges_;
};

Round::Round(prometheus::Scrape scrape, Readings readings, runtime::Reactor& worker,
             std::function<void(Readings)> done)
    : scrape_(std::move(scrape)),
      readings_(std::move(readings)),
      worker_(worker),
      done_(std::move(done)) {
  if (!scrape_.wants_some("queue")) return;
  readings_.catalog->visit_queues([this](const catalog::QueueInfo& queue) {
    if (!queue.hidden() && scrape_.wants_queue(queue.vhost, queue.name)) queues_.push_back(&queue);
  });
  // No reactor is to copy them as they grow. What stays unused is never resident.
  readings_.queues.reserve(queues_.size());
  if (!scrape_.lists_objects()) return;
  readings_.followed_queues.reserve(queues_.size());
  readings_.clients.queues.reserve(queues_.size());
  flow_rows_.resize(queues_.size());
}

void Round::visit(const cluster::Lanes& lanes, const QueueWatch& watch) {
  for (std::size_t i = 0; i < lanes.size(); ++i) {
    cluster::Lane& lane = lanes.at(i);
    steps_.push_back({lane.reactor(), 1, [this, &lane, &watch, i](std::size_t) {
                        read_groups(lane);
                        read_deaths(watch.deaths(i));
                      }});
    steps_.push_back({lane.reactor(), queues_.size(),
                      [this, &lane](std::size_t queue) { read_queue(lane, *queues_[queue]); }});
  }
}

void Round::visit(service::Broker& broker) {
  steps_.push_back({broker.reactor(), 1, [this, &broker](std::size_t) { read_totals(broker); }});
  steps_.push_back({broker.reactor(), flow_rows_.size(),
                    [this, &broker](std::size_t queue) { read_flow(broker.traffic(), queue); }});
}

void Round::list_clients(amqp091::ListenerGroup& front_end) {
  front_end.collect([self = shared_from_this()](std::vector<amqp091::ConnectionListing> listings) {
    self->worker_.post([self, listings = std::move(listings)]() mutable {
      for (amqp091::ConnectionListing& connection : listings)
        self->read_connection(connection);
      self->go();
    });
  });
}

void Round::go() {
  if (steps_.empty()) return worker_.post([self = shared_from_this()] { self->finish(); });
  steps_.front().reactor.post([self = shared_from_this()] { self->run_slice(); });
}

void Round::run_slice() {
  Step& step = steps_.front();
  const BootTime until = step.reactor.now() + slice_time;
  while (step.next < step.items) {
    step.read(step.next++);
    if (step.next % items_between_clocks == 0 && step.reactor.now() >= until) return go();
  }
  steps_.pop_front();
  go();
}

void Round::read_groups(cluster::Lane& lane) {
  for (const raft_group::GroupListing& listing : lane.groups().listing()) {
    const raft::Status& status = listing.status;
    const raft_group::Group& group = *lane.groups().find(listing.group);
    const raft_group::GroupMeter& meter = group.meter();
    readings_.groups.push_back(
        {listing.group, status.is_leader, status.term.value, status.durable.value,
         status.commit.value, status.applied.value, group.snapshots().index().value,
         meter.elections(), meter.since_majority(lane.reactor().now()),
         status.is_leader ? meter.last_commit_time() : BootTime(0), meter.commit_times_ns()});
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

void Round::read_deaths(const metrics::Deaths& deaths) {
  for (std::size_t type = 0; type < deaths.size(); ++type)
    for (std::size_t burial = 0; burial < deaths[type].size(); ++burial)
      readings_.deaths[type][burial] += deaths[type][burial];
}

void Round::read_queue(cluster::Lane& lane, const catalog::QueueInfo& queue) {
  queue_group::QueueReplica* replica = lane.queues().find(queue.group);
  if (replica == nullptr) return;
  const std::optional<queue::QueueCounts> led = listed_counts(lane, queue);
  if (!led) {
    if (scrape_.lists_objects()) readings_.followed_queues.push_back(&queue);
    return;
  }
  const queue::QueueCounts& counts = *led;
  std::uint64_t held_bytes = 0;
  if (counts.unacknowledged > 0)
    if (const queue::QueueRecord* record = replica->state().machine().find(queue.id))
      held_bytes = record->messages.octets() - counts.ready_bytes;
  readings_.queues.push_back({&queue, counts.ready, counts.unacknowledged, counts.consumers,
                              counts.ready_bytes, held_bytes, counts.delayed, counts.dead});
}

void Round::read_totals(service::Broker& broker) {
  prometheus::ClientReadings& clients = readings_.clients;
  clients.totals += broker.totals();
  for (const auto& [vhost, traffic] : broker.traffic().vhosts()) {
    for (const metrics::Octets way : {metrics::Octets::received, metrics::Octets::sent})
      clients.octets[way] += traffic->octets.value(way);
    if (!scrape_.lists_objects() || !scrape_.wants("exchange_metrics")) continue;
    if (!scrape_.wants_vhost(vhost)) continue;
    for (const auto& [name, meter] : traffic->exchanges)
      add_flows(exchanges_[{vhost, name}], std::bind_front(&service::FlowMeter::value, &meter));
  }
}

void Round::read_flow(const service::Traffic& traffic, std::size_t queue) {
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

void Round::read_connection(amqp091::ConnectionListing& connection) {
  if (!scrape_.wants_vhost(connection.vhost)) return;
  prometheus::ClientReadings& clients = readings_.clients;
  clients.connections.push_back({std::move(connection.name), connection.received_octets,
                                 connection.sent_octets, connection.send_pending, connection.reads,
                                 connection.writes, connection.channels.size()});
  for (amqp091::ChannelListing& channel : connection.channels) {
    clients.channels.push_back(
        {std::move(channel.name), std::move(channel.vhost), channel.consumers.size(),
         channel.unacknowledged, channel.unconfirmed, channel.uncommitted_publishes,
         channel.uncommitted_settles, channel.prefetch, channel.global_prefetch});
    add_flows(clients.channels.back().flow,
              [&channel](metrics::Flow kind) { return channel.flow.at(kind); });
  }
}

void Round::finish() {
  for (const auto& [name, flow] : exchanges_)
    readings_.clients.exchanges.push_back({name.first, name.second, flow});
  std::ranges::sort(readings_.groups, {}, &prometheus::GroupReading::id);
  done_(std::move(readings_));
}

}  // namespace

Result<void> NodeMetrics::listen() {
  const config::Settings& settings = parts_.settings;
  if (settings.prometheus.port == 0) return {};
  store_ = std::make_shared<metrics::StoreMeter>();
  prometheus::ServerOptions options;
  options.host = settings.prometheus.host;
  options.port = settings.prometheus.port;
  options.path = settings.prometheus_path;
  options.spare = !settings.prometheus_port_given;
  if (!options.spare) runtime::reclaim_port(options.port);
  if (settings.prometheus_per_object) options.view = prometheus::View::per_object;
  const auto port = prometheus::listen(parts_.worker, std::move(options),
                                       std::bind_front(&NodeMetrics::read, this));
  if (port) {
    parts_.committer.watch([meter = store_](const storage::WrittenBatch& batch) {
      meter->on_sync(batch.entries, batch.took, batch.bytes);
    });
    return {};
  }
  const std::string text = "metrics for Prometheus: " + port.error().text +
                           " (set prometheus.tcp.port to a free port, or to none)";
  if (settings.prometheus_port_given) return fail(ReplyCode::internal_error, text);
  runtime::log_warning("{}; this node goes on without them", text);
  return {};
}

void NodeMetrics::on_loaded(const cluster::Lanes& lanes) {
  parts_.worker.post([this, &lanes] { lanes_ = &lanes; });
}

void NodeMetrics::on_serving(const service::Brokers& brokers) {
  parts_.worker.post([this, &brokers] { brokers_ = &brokers; });
}

void NodeMetrics::read(const prometheus::Scrape& scrape, std::function<void(Readings)> done) {
  Readings readings;
  if (auto catalog = parts_.standing.catalog()) readings.catalog = std::move(catalog);
  read_node(readings);
  const auto round =
      std::make_shared<Round>(scrape, std::move(readings), parts_.worker, std::move(done));
  if (lanes_ != nullptr) round->visit(*lanes_, parts_.answers.watch());
  if (brokers_ != nullptr)
    for (const std::shared_ptr<service::Broker>& broker : brokers_->all())
      round->visit(*broker);
  const auto front_end = parts_.answers.front_end();
  if (front_end && (scrape.wants_some("connection") || scrape.wants_some("channel")))
    round->list_clients(*front_end);
  else
    round->go();
}

void NodeMetrics::read_node(Readings& readings) const {
  prometheus::NodeReading& node = readings.node;
  node.self = parts_.answers.self();
  node.rabbitmq_version = parts_.settings.rabbitmq_version;
  node.serving = parts_.answers.not_serving_reason().empty();
  node.most_sockets = parts_.settings.max_connections;
  if (const auto front_end = parts_.answers.front_end()) {
    node.sockets = front_end->open_count();
    node.most_sockets = front_end->settings().connection_max;
  }
  const std::vector<NodeId> reached = parts_.wire.reachable_nodes();
  readings.catalog->for_each_node([&](const catalog::NodeInfo& member) {
    if (member.id != node.self.id && std::ranges::count(reached, member.id) == 0)
      ++node.unreachable_peers;
  });
  node.started_s = started_ms_ / 1000;
  node.cpu_s = static_cast<double>(std::clock()) / CLOCKS_PER_SEC;
  readings.clients.http_logins = parts_.answers.http_logins();
  readings.store = {store_->syncs(), parts_.committer.write_age()};
}

}  // namespace warren
