#include "broker/protocols/http/mqtt/session_rows.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <map>
#include <numeric>
#include <set>
#include <span>
#include <string_view>
#include <utility>

#include "broker/config/settings.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/server/request_memory.h"
#include "broker/protocols/mqtt/session/mqtt_queues.h"

namespace warren::http {

namespace {

using boost::asio::awaitable;

constexpr std::size_t listed_connection_bytes = 2048;

template <typename Value>
boost::json::value value_if(bool is_known, const Value& value) {
  return is_known ? boost::json::value(value) : boost::json::value();
}

}  // namespace

SessionRows::SessionRows(const Context& context, std::vector<FoundSession> sessions)
    : catalog_(context.catalog()), exchange_(context.settings.mqtt_exchange) {
  rows_.reserve(sessions.size());
  for (FoundSession& session : sessions) {
    Row& row = rows_.emplace_back(Row{std::move(session)});
    const mqtt::MqttSessionKey& key = row.session.key;
    for (std::uint8_t qos = 0; qos <= 1; ++qos) {
      row.queues[qos] = catalog_->queue(key.vhost, mqtt::mqtt_queue_name(key.client_id, qos));
      if (row.queues[qos] != nullptr) ++row.uncounted_queues;
    }
  }
}

std::size_t SessionRows::memory_bytes() const {
  std::size_t bytes = rows_.capacity() * sizeof(Row);
  for (const Row& row : rows_)
    bytes += row.session.key.client_id.size() + (row.connection ? 128 : 0);
  return bytes;
}

awaitable<std::optional<Response>> SessionRows::add_connections(Context& context,
                                                                const Request& request) {
  if (std::ranges::none_of(rows_, [](const Row& row) { return bool(row.session.node); }))
    co_return std::nullopt;
  const inspect::Status status = context.inspector.own_status();
  const std::size_t connections = status.self.more.connections * status.nodes;
  if (auto refused =
          co_await reserve(request, memory_bytes() + connections * listed_connection_bytes))
    co_return refused;
  const std::string vhost = request.part.contains("vhost") ? request.at("vhost") : "";
  auto listed = co_await collect<inspect::Connection>(context.inspector, vhost);
  co_await aside(context.inspector, [&] {
    match(std::exchange(listed, {}), request);
    return true;
  });
  co_return std::nullopt;
}

// A connection that was taken over may still be listed, so the newest on the session's node counts.
void SessionRows::match(const std::vector<inspect::Connection>& connections,
                        const Request& request) {
  std::map<std::pair<std::string_view, std::string_view>, Row*> online;
  for (Row& row : rows_)
    if (row.session.node) online[{row.session.key.vhost, row.session.key.client_id}] = &row;
  for (const inspect::Connection& one : connections) {
    const auto id = std::ranges::find(one.client_properties, "client_id", &inspect::Argument::name);
    if (!one.protocol.contains("MQTT") || id == one.client_properties.end()) continue;
    const auto found = online.find({one.vhost, id->value});
    if (found == online.end()) continue;
    Row& row = *found->second;
    const catalog::NodeInfo* node = catalog_->node(row.session.node);
    if (node != nullptr && node->name == one.node &&
        (!row.connection || row.connection->connected_at_ms < one.connected_at_ms))
      row.connection = Connection{one.name, one.user, one.protocol, one.connected_at_ms};
  }
  for (Row& row : rows_)
    if (row.connection && !request.is_monitor() && row.connection->user != request.user.name)
      row.connection.reset();
}

awaitable<void> SessionRows::add_lengths(inspect::Inspector& inspector) {
  std::map<QueueId, Row*> by_queue;
  const auto names = std::make_shared<std::set<std::string, std::less<>>>();
  co_await aside(inspector, [&] {
    for (Row& row : rows_)
      for (const catalog::QueueInfo* queue : row.queues) {
        if (queue == nullptr) continue;
        by_queue[queue->id] = &row;
        names->insert(queue->name);
      }
    return true;
  });
  if (by_queue.empty()) co_return;
  const auto selection = co_await await_value<inspect::QueueSelection>([&](auto done) {
    inspector.select("",
                     {.matches = [names](std::string_view name) { return names->contains(name); }},
                     std::move(done));
  });
  std::vector<std::size_t> positions(selection.count);
  std::iota(positions.begin(), positions.end(), std::size_t{0});
  for (std::span<const std::size_t> rest = positions; !rest.empty();) {
    const auto queues = co_await await_value<std::vector<inspect::Queue>>(
        [&](auto done) { selection.fetch(rest, std::move(done)); });
    if (queues.empty()) break;
    rest = rest.subspan(queues.size());
    for (const inspect::Queue& queue : queues) {
      const auto found = by_queue.find(queue.id);
      if (found == by_queue.end() || !queue.counted) continue;
      found->second->ready += queue.messages_ready;
      found->second->unacknowledged += queue.messages_unacknowledged;
      --found->second->uncounted_queues;
    }
  }
}

boost::json::object SessionRows::json(std::size_t index) const {
  const Row& row = rows_[index];
  const FoundSession& session = row.session;
  boost::json::array queues;
  std::size_t subscriptions = 0;
  for (const catalog::QueueInfo* queue : row.queues) {
    if (queue == nullptr) continue;
    queues.emplace_back(queue->name);
    catalog_->mqtt_bindings().visit(queue->vhost, queue->name, [&](const auto& binding) {
      subscriptions += binding.source == exchange_ ? 1 : 0;
    });
  }
  const catalog::NodeInfo* node = session.node ? catalog_->node(session.node) : nullptr;
  const bool is_connected = row.connection.has_value(), is_counted = row.uncounted_queues == 0;
  const Connection connection = row.connection.value_or(Connection());
  return {{"vhost", session.key.vhost},
          {"client_id", session.key.client_id},
          {"state", session.node ? "online" : "offline"},
          {"imported", !session.has_record},
          {"node", value_if(node != nullptr, node != nullptr ? node->name : "")},
          {"user", value_if(is_connected, connection.user)},
          {"connection", value_if(is_connected, connection.name)},
          {"protocol", value_if(is_connected, connection.protocol)},
          {"connected_at", value_if(is_connected, connection.connected_at_ms)},
          {"subscriptions", subscriptions},
          {"queues", std::move(queues)},
          {"messages", value_if(is_counted, row.ready + row.unacknowledged)},
          {"messages_unacknowledged", value_if(is_counted, row.unacknowledged)},
          {"expiry_interval", value_if(session.has_record, session.expiry_s)},
          {"expires_at", value_if(session.expires_at_ms != 0, session.expires_at_ms / 1000)},
          {"has_will", session.has_will}};
}

}  // namespace warren::http
