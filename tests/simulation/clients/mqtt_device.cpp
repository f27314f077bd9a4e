#include "tests/simulation/clients/mqtt_device.h"

#include <algorithm>
#include <utility>

#include "broker/base/mqtt_slice.h"
#include "broker/protocols/mqtt/session/mqtt_queues.h"
#include "broker/protocols/mqtt/session/will.h"
#include "tests/simulation/clients/queue_kinds.h"

namespace warren::simulation {

namespace {

// Few ids, so that each is soon used again.
constexpr std::uint16_t device_packet_ids = 4;

}  // namespace

catalog::DeclareQueue durable_queue(const Process& process, std::string name) {
  catalog::DeclareQueue command{"/", std::move(name), true};
  command.node = process.node();
  command.incarnation = process.incarnation();
  return command;
}

void MqttDevice::step(bool is_finishing) {
  if (current_ == nullptr || !current_->is_alive()) {
    if (current_ != nullptr && current_->is_open && !std::exchange(current_->is_closed, true))
      ++world_.tally["crash with an open MQTT session"];
    if (!is_finishing || !leftover().empty()) connect();
    return;
  }
  if (!current_->is_open) return;
  check_own_queue(*current_);
  if (is_finishing) {
    if (exchanges_.empty()) current_->close(true);
    return;
  }
  if (is_persistent()) publish();
  if (!world_.chance(250)) return;
  if (world_.chance(500)) return current_->close(world_.chance(300));
  connect();
}

std::string MqttDevice::leftover() const {
  if (!exchanges_.empty()) return "a QoS 2 exchange is unfinished";
  return std::ranges::any_of(connections_, &Connection::is_alive) ? "a connection is still open"
                                                                  : "";
}

void MqttDevice::connect() {
  const std::vector<NodeId> nodes = cluster_.serving();
  if (nodes.empty()) return;
  Process& process = *cluster_.process(nodes[world_.draw(0, nodes.size() - 1)]);
  const std::uint64_t reactor = world_.draw(0, 1);
  if (process.catalog(reactor).queue(targets_.back().id) == nullptr) return;
  Connection& connection = connections_.emplace_back();
  current_ = &connection;
  connection.device = this;
  connection.process = &process;
  connection.reactor = reactor;
  connection.channel = PublishingChannel(cluster_, process, reactor);
  connection.earlier_queue = last_queue_;
  const auto session = std::make_shared<mqtt::MqttSession>(
      mqtt::MqttPorts{process.reactor(reactor), process.groups(reactor),
                      process.definitions(reactor)},
      connection);
  process.keep(session);
  connection.session = session;
  mqtt::MqttSession::Open request{"/", client_id(), false, mqtt::mqtt_never_expires};
  if (!is_persistent()) {
    request.clean_start = world_.chance(300);
    request.expiry_s = world_.chance(500) ? 0 : 1;
  }
  if (world_.chance(700)) request.will = make_will(connection);
  connection.delays_will = world_.chance(200);
  request.will_delay_s = connection.delays_will ? 1 : 0;
  session->open(std::move(request));
}

std::string MqttDevice::make_will(Connection& connection) {
  const std::size_t number = checker_.add({number_, true});
  connection.will = number;
  service::Message message;
  message.routing_key = targets_[world_.draw(0, targets_.size() - 1)].name;
  message.raw_properties = properties_of(0);
  message.body = Bytes(MqttChecker::body_of(number));
  std::string slice;
  append_mqtt_slice(slice, {.topic = message.routing_key});
  message.native = slice;
  return mqtt::encode_will(message);
}

void MqttDevice::Connection::on_session_opened(Result<bool> is_present) {
  if (!is_present) return close(true);
  is_open = true;
  device->on_opened(*this, *is_present);
}

void MqttDevice::Connection::on_session_lost(mqtt::MqttSessionLoss loss) {
  if (loss == mqtt::MqttSessionLoss::taken_over) ++device->world_.tally["MQTT takeover"];
  close(false);
}

// The device no longer reads from a connection that it has replaced.
void MqttDevice::Connection::on_received(std::uint16_t packet_id, service::PublishResult result) {
  if (device->current_ != this || is_closed) return;
  if (result != service::PublishResult::accepted)
    return device->world_.violation("a QoS 2 message was refused");
  device->send(*std::ranges::find(device->exchanges_, packet_id, &Exchange::packet_id));
}

// The message is routed within a transaction, which the session commits with the packet id.
void MqttDevice::Connection::publish(std::uint16_t packet_id, Publication message) {
  const mqtt::Qos2Queue::Step step = unrouted.emplace_back(session.lock()->receive(packet_id));
  channel.begin_transaction();
  channel.publish(std::move(message));
  const auto not_routed = [this](const service::CommitResult&) { close(false); };
  channel.commit(not_routed, [this, step](service::GroupCommands commands, const auto&) {
    std::erase(unrouted, step);
    session.lock()->inbound().complete(*step, std::move(commands), nullptr);
  });
}

void MqttDevice::Connection::close(bool drops_will) {
  is_closed = true;
  channel.close();
  for (const mqtt::Qos2Queue::Step& step : std::exchange(unrouted, {}))
    session.lock()->inbound().refuse(*step);
  if (drops_will && will) device->checker_.at(*will).required_copies = 0;
  session.lock()->close({drops_will}, nullptr);
}

void MqttDevice::on_opened(Connection& connection, bool is_present) {
  const mqtt::MqttEpoch epoch = connection.session.lock()->epoch();
  if (connection.will) {
    MqttChecker::Message& will = checker_.at(*connection.will);
    will.epoch = epoch;
    will.required_copies = connection.delays_will ? 0 : 1;
  }
  probe_replaced(epoch);
  if (!is_persistent()) return subscribe(connection, is_present);
  if (std::exchange(has_opened_, true) && !is_present)
    world_.violation("a persistent MQTT session is lost");
  for (Exchange& exchange : exchanges_) {
    if (!exchange.is_received && connection.session.lock()->has_received(exchange.packet_id))
      ++world_.tally["MQTT duplicate discarded"];
    send(exchange);
  }
}

// A packet that was delayed on an old connection must have no effect.
void MqttDevice::probe_replaced(mqtt::MqttEpoch current) {
  for (const Connection& old : connections_) {
    if (!old.is_alive() || !old.is_open || old.session.lock()->epoch() >= current) continue;
    ++world_.tally["replaced MQTT connection is still open"];
    old.session.lock()->release(device_packet_ids + 1, [this] {
      world_.violation("a replaced connection has changed its MQTT session");
    });
  }
}

void MqttDevice::subscribe(Connection& connection, bool is_present) {
  service::Definitions& definitions = connection.process->definitions(connection.reactor);
  if (!is_present && definitions.catalog()->queue(connection.earlier_queue) != nullptr)
    world_.violation("a new MQTT session has the queue of an ended one");
  definitions.define(durable_queue(*connection.process, mqtt::mqtt_queue_name(client_id(), 1)),
                     [this, &connection](const Result<catalog::Outcome>& declared) {
                       if (declared && !declared->error)
                         last_queue_ = connection.own_queue = declared->queue;
                     });
}

// A session also ends if its node is declared dead, and a release then fails.
void MqttDevice::check_own_queue(const Connection& connection) {
  if (!connection.own_queue ||
      connection.process->catalog(connection.reactor).queue(connection.own_queue) != nullptr)
    return;
  connection.session.lock()->release(
      1, [this] { world_.violation("the queue of a connected MQTT session was deleted"); });
}

void MqttDevice::publish() {
  for (std::uint16_t id = 1; id <= device_packet_ids; ++id) {
    if (std::ranges::count(exchanges_, id, &Exchange::packet_id) > 0 || world_.chance(600))
      continue;
    exchanges_.push_back(
        {id, checker_.add({number_, false, current_->session.lock()->epoch(), targets_.size()})});
    send(exchanges_.back());
  }
}

// Sends PUBREL if the broker has the message, and PUBLISH otherwise.
void MqttDevice::send(Exchange& exchange) {
  const auto session = current_->session.lock();
  const std::uint16_t id = exchange.packet_id;
  exchange.is_received |= session->has_received(id);
  if (exchange.is_received)
    return session->release(id, [this, id, connection = current_] {
      if (connection == current_)
        std::erase_if(exchanges_, [id](const Exchange& one) { return one.packet_id == id; });
    });
  Publication message{.body = MqttChecker::body_of(exchange.message)};
  for (const catalog::QueueInfo& target : targets_)
    message.queues.push_back(target.name);
  current_->publish(id, std::move(message));
}

}  // namespace warren::simulation
