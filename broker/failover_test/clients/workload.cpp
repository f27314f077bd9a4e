#include "broker/failover_test/clients/workload.h"

#include <algorithm>
#include <utility>

#include "broker/failover_test/clients/consumer_session.h"
#include "broker/failover_test/clients/publisher_session.h"

namespace warren::failover_test {

namespace {

// A day of watching leaves fewer than a million messages in a backlog queue.
constexpr std::int64_t backlog_rate = 10;
constexpr std::uint16_t backlog_prefetch = 1000;
// A client whose newest message is older than this has not caught up.
constexpr Time max_message_age{2000};

}  // namespace

Workload::Workload(const Context& context, std::vector<amqp::QueueDeclare> queues,
                   std::optional<std::size_t> faulty_node)
    : context_(context),
      queues_(std::move(queues)),
      records_{.pauses = PauseMeter(context.nodes.size(), faulty_node, context.now())},
      reported_absent_(context.nodes.size()) {
  const std::size_t nodes = context.nodes.size();
  for (std::size_t queue = 0; queue < nodes; ++queue) {
    for (std::size_t node = 0; node < nodes; ++node) {
      add_consumer({queue, node}, context.load.prefetch);
      add_publisher({queue, node}, context.load.rate);
    }
    // Not through the leader's node, so that one channel's order is checked across the failover.
    add_publisher({nodes + queue, (queue + 1) % nodes}, backlog_rate);
  }
}

void Workload::add_publisher(ClientId id, std::int64_t rate) {
  const auto publisher = std::make_shared<Publisher>(Publisher{id, queues_[id.queue], rate});
  clients_.emplace_back(context_, id.node, [this, publisher](std::size_t node) {
    return std::make_unique<PublisherSession>(context_, node, records_, publisher);
  });
}

void Workload::add_consumer(ClientId id, std::uint16_t prefetch) {
  const Consumer consumer{id, queues_[id.queue], prefetch};
  clients_.emplace_back(context_, id.node, [this, consumer](std::size_t node) {
    return std::make_unique<ConsumerSession>(context_, node, records_, consumer);
  });
}

std::vector<std::string> Workload::tick() {
  for (Client& client : clients_)
    client.tick(may_return_);
  std::vector<std::string> changes;
  for (std::size_t node = 0; node < context_.nodes.size() && !records_.is_finishing; ++node) {
    const Client* absent = absent_client_of(node);
    if ((absent != nullptr) == reported_absent_[node]) continue;
    if (absent != nullptr && absent->last_error().empty()) continue;  // still connecting
    reported_absent_[node] = absent != nullptr;
    const std::string& name = context_.nodes[node].name;
    changes.push_back(absent != nullptr
                          ? fmt::format("{} lost its clients: {}", name, absent->last_error())
                          : fmt::format("{} has its clients back", name));
  }
  return changes;
}

void Workload::finish() {
  records_.is_finishing = true;
  may_return_ = false;
  const std::size_t nodes = context_.nodes.size();
  for (std::size_t node = 0; node < nodes; ++node)
    add_consumer({nodes + node, node}, backlog_prefetch);
}

void Workload::stop() {
  records_.is_finishing = true;
  for (Client& client : clients_)
    client.stop();
}

const Client* Workload::absent_client_of(std::size_t node) const {
  const auto found = std::ranges::find_if(clients_, [node](const Client& client) {
    return client.own_node() == node && !client.is_on_own_node();
  });
  return found == clients_.end() ? nullptr : &*found;
}

std::string Workload::health_problem(Time since) const {
  for (std::size_t node = 0; node < context_.nodes.size(); ++node)
    if (const Client* absent = absent_client_of(node))
      return fmt::format("clients cannot connect to {}: {}", context_.nodes[node].name,
                         absent->last_error().empty() ? "no answer" : absent->last_error());
  const Time oldest = std::max(since, context_.now() - max_message_age);
  for (const Client& client : clients_) {
    const std::string& name = context_.nodes[client.own_node()].name;
    if (const auto& reason = client.session().blocked_reason())
      return fmt::format("{} blocks publishers: {}", name, *reason);
    if (client.session().newest_message() < oldest)
      return fmt::format(
          "a client of {} gets no confirms or deliveries of recent messages (if the cluster is "
          "only too slow, lower --rate)",
          name);
  }
  return "";
}

std::size_t Workload::connected_nodes() const {
  std::size_t count = 0;
  for (std::size_t node = 0; node < context_.nodes.size(); ++node)
    count += absent_client_of(node) == nullptr;
  return count;
}

bool Workload::all_connected() const {
  return std::ranges::all_of(clients_, &Client::is_connected);
}

bool Workload::has_sessions() const {
  return std::ranges::any_of(clients_, &Client::has_sessions);
}

bool Workload::is_refused_with(std::string_view text) const {
  return std::ranges::any_of(clients_, [text](const Client& client) {
    return !client.is_connected() && client.last_error().contains(text);
  });
}

std::uint64_t Workload::disconnects_except(std::size_t node) const {
  std::uint64_t count = 0;
  for (const Client& client : clients_)
    if (client.own_node() != node) count += client.disconnects();
  return count;
}

}  // namespace warren::failover_test
