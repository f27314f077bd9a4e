#include "broker/service/broker.h"

#include <random>
#include <utility>
#include "broker/service/client.h"
#include "broker/service/client_events.h"
#include "broker/service/traffic.h"

namespace warren::service {

Broker::Broker(const Ports& ports, std::shared_ptr<Common> common)
    : ports_(ports),
      common_(std::move(common)),
      traffic_(std::make_shared<Traffic>()),
      ticker_(ports.reactor),
      draws_(std::random_device()()) {}

SessionId Broker::life() const {
  const NodeId self = definitions().self();
  const catalog::NodeInfo* node = catalog().node(self);
  return {self, node == nullptr ? Incarnation() : node->incarnation};
}

metrics::Totals Broker::totals() const {
  metrics::Totals totals = traffic_->totals();
  for (const auto& [key, client] : clients_)
    totals.consumers += client->consumers();
  return totals;
}

void Broker::set_alarm(std::string reason) {
  alarm_ = std::move(reason);
  for (const auto& [key, client] : clients_)
    client->intake().on_alarm_changed();
}

void Broker::stop() {
  stopped_ = true;
  for (const auto clients = clients_; const auto& [key, client] : clients)
    client->end(shutdown_error());
}

const Client* Broker::find(std::uint64_t key) const {
  const auto found = clients_.find(key);
  return found == clients_.end() ? nullptr : found->second;
}

void Broker::add(Client& client) {
  reactor().assert_here();
  traffic_->set_time(reactor().wall_ms());
  if (clients_.empty()) ticker_.start_every(settings().tick, [this] { tick(); });
  clients_[client.key()] = &client;
}

void Broker::remove(const Client& client) {
  if (clients_.erase(client.key()) == 0) return;
  if (client.login().is_connection()) traffic_->count(metrics::Churn::connection_closed);
  tell_connection(client, Life::ends);
  if (clients_.empty()) ticker_.cancel();
}

// Over a copy: a client may leave when it is told the time.
void Broker::tick() {
  const BootTime now = reactor().now();
  traffic_->set_time(reactor().wall_ms());
  for (const auto clients = clients_; const auto& [key, client] : clients)
    client->on_tick(now);
}

Error shutdown_error() {
  return {ReplyCode::connection_forced, "broker forced connection closure with reason 'shutdown'"};
}

}  // namespace warren::service
