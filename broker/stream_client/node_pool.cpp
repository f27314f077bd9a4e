#include "broker/stream_client/node_pool.h"

#include <fmt/format.h>

#include <algorithm>

namespace warren::stream_client {

namespace {

constexpr std::chrono::seconds advertised_timeout{5};
// A balancer that picks one of five nodes at random misses a given one this often in 1 of 200
// cases.
constexpr int max_balancer_attempts = 24;

}  // namespace

Answer<std::shared_ptr<BlockingClient>> NodePool::any() {
  std::erase_if(clients_, [](const auto& client) {
    return client->connection().state() != Connection::State::open;
  });
  if (!clients_.empty()) return clients_.front();
  auto client = std::make_shared<BlockingClient>(io_, options_);
  if (const Answer<> opened = client->open(uri_); !opened) return std::unexpected(opened.error());
  return clients_.emplace_back(std::move(client));
}

std::shared_ptr<BlockingClient> NodePool::connected_to(const Address& node) const {
  for (const auto& client : clients_)
    if (client->connection().advertised() == node) return client;
  return nullptr;
}

void NodePool::keep(std::shared_ptr<BlockingClient> client) {
  if (connected_to(client->connection().advertised())) return client->disconnect();
  clients_.push_back(std::move(client));
}

std::shared_ptr<BlockingClient> NodePool::reach(const Address& node) {
  if (!connected_to(node) && std::ranges::count(not_direct_, node) == 0) {
    Uri direct = uri_;
    direct.host = node.host;
    direct.port = node.port;
    auto client = std::make_shared<BlockingClient>(io_, options_);
    if (client->open(direct, advertised_timeout)) keep(std::move(client));
    if (!connected_to(node)) not_direct_.push_back(node);
  }
  if (std::ranges::count(not_balanced_, node) > 0) return connected_to(node);
  for (int attempt = 0; attempt < max_balancer_attempts && !connected_to(node); ++attempt) {
    auto client = std::make_shared<BlockingClient>(io_, options_);
    if (!client->open(uri_, advertised_timeout)) break;
    keep(std::move(client));
  }
  if (!connected_to(node)) not_balanced_.push_back(node);
  return connected_to(node);
}

Answer<NodePool::Node> NodePool::find(std::string_view stream, bool any_replica) {
  const auto first = any();
  if (!first) return std::unexpected(first.error());
  const Answer<StreamNodes> nodes = (*first)->find_nodes(stream);
  if (!nodes) return std::unexpected(nodes.error());
  std::vector<Address> wanted;
  if (nodes->leader.port != 0) wanted.push_back(nodes->leader);
  if (any_replica) wanted.insert(wanted.end(), nodes->replicas.begin(), nodes->replicas.end());
  if (wanted.empty()) return std::unexpected(Failure{Failure::unavailable, "it has no leader"});
  std::string tried;
  for (const Address& node : wanted) {
    if (auto client = reach(node)) return Node{std::move(client), node == nodes->leader};
    tried += fmt::format("{}{}:{}", tried.empty() ? "" : ", ", node.host, node.port);
  }
  for (const Address& node : wanted) {
    std::erase(not_direct_, node);
    std::erase(not_balanced_, node);
  }
  return std::unexpected(Failure{
      Failure::unavailable,
      fmt::format("its nodes advertise {}, and can be reached neither there nor through {}:{}",
                  tried, uri_.host, uri_.port)});
}

void NodePool::disconnect() {
  for (const auto& client : std::exchange(clients_, {}))
    client->disconnect();
}

Answer<std::shared_ptr<BlockingClient>> connect_to_stream(boost::asio::io_context& io,
                                                          const Connection::Options& options,
                                                          const Uri& uri, std::string_view stream,
                                                          bool any_replica) {
  NodePool pool(io, options, uri);
  Answer<NodePool::Node> node = pool.find(stream, any_replica);
  if (!node) return std::unexpected(node.error());
  pool.release(node->client);
  pool.disconnect();
  return std::move(node->client);
}

}  // namespace warren::stream_client
