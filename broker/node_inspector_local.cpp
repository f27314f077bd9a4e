// NodeInspector: what this node tells of itself, to whoever gathers a listing.
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <utility>

#include "broker/catalog/arguments.h"
#include "broker/catalog/queue_settings.h"
#include "broker/client_rows.h"
#include "broker/cluster/gather.h"
#include "broker/inspect/row_codec.h"
#include "broker/node_inspector.h"
#include "broker/runtime/resources.h"
#include "broker/runtime/system_clock.h"

namespace warren {

namespace {

// Clients are not turned away for the moment that an election takes.
constexpr Milliseconds lease_grace{1000};

std::uint64_t open_files() {
  std::uint64_t count = 0;
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  std::ifstream status("/proc/self/status");
  std::string word;
  while (status >> word)
    if (word == "FDSize:") status >> count;
  return std::min<std::uint64_t>(count, limit.rlim_cur);
}

const std::string leaving_kind = "leaving";

struct LeavingRow {
  std::string kind;  // Warren 0.1.0 answers with rows of another kind
  NodeId node;
  std::uint8_t how = 0;
};

}  // namespace

void NodeInspector::collect_leaving(std::function<void(std::map<NodeId, cluster::Leaving>)> done) {
  std::map<NodeId, cluster::Leaving> nodes;
  for (NodeId node : cluster_.reachable_nodes())
    if (node != self_id()) nodes.emplace(node, cluster::Leaving::no);
  cluster_.gather_rows(leaving_kind, [nodes = std::move(nodes), done = std::move(done)](
                                         const std::vector<std::string>& answers) mutable {
    for (const std::string& answer : answers)
      for (const LeavingRow& row : inspect::decode_rows<LeavingRow>(answer))
        if (const auto node = nodes.find(row.node); row.kind == leaving_kind && node != nodes.end())
          node->second = static_cast<cluster::Leaving>(row.how);
    done(std::move(nodes));
  });
}

std::string NodeInspector::not_serving_reason() {
  if (!cluster_.serving() || !front_end()) {
    std::string waiting_for = cluster_.waiting_for();
    return waiting_for.empty() ? "this node is stopping, or about to serve" : waiting_for;
  }
  if (leaving_ == cluster::Leaving::gone) return "this node is stopping";
  if (!cluster_.has_routed_within(lease_grace))
    return "this node has no routing lease: it reaches no majority of the catalog's nodes";
  std::lock_guard lock(mutex_);
  return missing_;
}

bool NodeInspector::catches_up() const {
  std::lock_guard lock(mutex_);
  return !missing_.empty();
}

void NodeInspector::local_rows(const std::string& kind, std::function<void(std::string)> done) {
  auto answer = [done](auto rows) { done(inspect::encode_rows(rows)); };
  auto& lanes = cluster_.lanes();
  if (kind == "tallies") {
    cluster::gather<QueueTally>(lanes, [this](auto& lane) { return tallies_of(lane); }, answer);
  } else if (kind == "active_consumers") {
    cluster::gather<ActiveConsumer>(
        lanes, [this](auto& lane) { return active_consumers_of(lane); }, answer);
  } else if (kind == "groups") {
    cluster::gather<inspect::Group>(lanes, [this](auto& lane) { return groups_of(lane); }, answer);
  } else if (kind == "digests") {
    cluster::gather<inspect::GroupDigest>(
        lanes, [this](auto& lane) { return digests_of(lane); }, answer);
  } else if (kind == "usage") {
    done(inspect::encode_rows(own_usage()));
  } else if (kind == leaving_kind) {
    done(inspect::encode_rows(
        std::vector{LeavingRow{leaving_kind, self_id(), std::to_underlying(leaving_.load())}}));
  } else if (kind == "node") {
    done(inspect::encode_rows(std::vector{self()}));
  } else if (!local_publishers(kind, done) && !local_closing(kind, done)) {
    local_clients(kind, std::move(done));
  }
}

void NodeInspector::local_clients(const std::string& kind, std::function<void(std::string)> done) {
  auto front_end = this->front_end();
  if (!front_end) return done("");
  front_end->collect([node = settings_.node_name, kind,
                      done = std::move(done)](std::vector<amqp091::ConnectionListing> listings) {
    std::vector<inspect::Connection> connections;
    std::vector<inspect::Channel> channels;
    std::vector<inspect::Consumer> consumers;
    for (const auto& connection : listings) {
      connections.push_back(row_of(connection, node));
      for (const auto& channel : connection.channels) {
        channels.push_back(row_of(connection, channel, node));
        for (const auto& consumer : channel.consumers)
          consumers.push_back(row_of(connection, channel, consumer, node));
      }
    }
    if (kind == "connections")
      done(inspect::encode_rows(connections));
    else if (kind == "channels")
      done(inspect::encode_rows(channels));
    else
      done(inspect::encode_rows(consumers));
  });
}

std::vector<QueueTally> NodeInspector::tallies_of(cluster::Lane& lane) const {
  std::vector<QueueTally> tallies;
  auto catalog = cluster_.catalog();
  if (!catalog) return tallies;
  const replica::LocalGroup* local = lane.local();
  catalog->for_each_queue([&](const catalog::QueueInfo& queue) {
    std::optional<queue::QueueCounts> counts;
    if (local && queue.group == local->id())
      counts = local->host().dispatcher().counts(queue.id);
    else if (!is_local(queue.group) && lane.groups().leads(queue.group))
      counts = lane.groups().counts(queue.group, queue.id);
    if (!counts) return;
    if (catalog::is_stream(queue.arguments)) counts->unacknowledged = 0;  // it keeps them anyway
    tallies.push_back({queue.id, settings_.node_name, counts->ready, counts->unacknowledged,
                       counts->consumers, counts->ready_bytes, counts->delayed, counts->dead});
  });
  return tallies;
}

std::vector<ActiveConsumer> NodeInspector::active_consumers_of(cluster::Lane& lane) const {
  std::vector<ActiveConsumer> rows;
  auto catalog = cluster_.catalog();
  if (!catalog) return rows;
  const replica::LocalGroup* local = lane.local();
  catalog->for_each_queue([&](const catalog::QueueInfo& queue) {
    const replica::QueueHost* host = local && queue.group == local->id()
                                         ? &local->host()
                                         : lane.groups().queue_host(queue.group);
    if (host == nullptr || !catalog::is_single_active(queue.arguments)) return;
    host->dispatcher().for_each_consumer(
        queue.id, [&](SessionId session, const queue::Consumer& consumer, bool active) {
          const catalog::NodeInfo* node = catalog->node(session.node);
          if (active && node != nullptr)
            rows.push_back({queue.vhost, queue.name, node->name, consumer.number});
        });
  });
  return rows;
}

std::vector<inspect::Group> NodeInspector::groups_of(cluster::Lane& lane) const {
  std::vector<inspect::Group> rows;
  auto catalog = cluster_.catalog();
  for (const auto& listing : lane.groups().listing()) {
    inspect::Group row;
    row.id = listing.group;
    row.kind = listing.group == catalog_group ? "catalog" : "queues";
    auto name_of = [&](std::uint32_t node) {
      const auto* info = catalog ? catalog->node(NodeId(node)) : nullptr;
      return info ? info->name : std::string();
    };
    row.leader = name_of(listing.status.leader.node);
    row.term = listing.status.term.value;
    row.first_entry = listing.first.value;
    row.commit = listing.status.commit.value;
    row.applied = listing.status.applied.value;
    row.queues = listing.queues;
    // The leader's own view counts; a member that does not lead knows only who belongs.
    row.last_entry = std::max(row.commit, listing.status.last.value);
    if (listing.status.is_leader)
      row.members.push_back({NodeId(listing.status.leader.node), row.leader, true, true,
                             listing.status.durable.value});
    for (const auto& member : listing.progress) {
      if (member.member == listing.status.leader) continue;
      const bool online = member.recently_active;
      row.members.push_back({NodeId(member.member.node), name_of(member.member.node), member.voter,
                             online, member.match.value});
      if (online && member.match.value < row.commit)
        row.lag = std::max(row.lag, row.commit - member.match.value);
    }
    std::ranges::sort(row.members, {}, &inspect::GroupMember::node);
    if (!listing.status.is_leader)
      for (raft::MemberId member : listing.status.configuration.voters)
        row.members.push_back({NodeId(member.node), name_of(member.node), true, false, 0});
    rows.push_back(std::move(row));
  }
  return rows;
}

std::vector<inspect::GroupDigest> NodeInspector::digests_of(cluster::Lane& lane) const {
  std::vector<inspect::GroupDigest> rows;
  for (const auto& listing : lane.groups().listing()) {
    const replica::GroupState* state = lane.groups().queue_state(listing.group);
    if (!state) state = lane.groups().catalog_state();
    rows.push_back({listing.group, settings_.node_name, state->applied().value, state->digest()});
  }
  return rows;
}

inspect::Node NodeInspector::self() const {
  inspect::Node row;
  row.id = cluster_.self();
  row.name = settings_.node_name;
  row.running = true;
  row.version = settings_.product_version;
  row.os_pid = static_cast<std::uint64_t>(getpid());
  row.uptime_ms = runtime::wall_ms_now() - started_ms_;
  row.memory_used = runtime::resident_octets();
  row.memory_limit = settings_.memory_limit;
  row.disk_free_limit = settings_.disk_free_limit;
  row.disk_free = runtime::free_disk_octets(settings_.data_dir);
  row.memory_alarm = memory_alarm_ && !catches_up();
  row.disk_alarm = disk_alarm_;
  row.fd_used = open_files();
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  row.fd_total = limit.rlim_cur;
  row.processors = static_cast<std::uint64_t>(sysconf(_SC_NPROCESSORS_ONLN));
  return row;
}

std::vector<UsageRow> NodeInspector::own_usage() const {
  std::vector<UsageRow> rows;
  if (const auto front_end = this->front_end())
    for (const metrics::UsageCount& each : front_end->usage().here())
      rows.push_back({self_id(), std::to_underlying(each.what), each.owner, each.count});
  return rows;
}

}  // namespace warren
