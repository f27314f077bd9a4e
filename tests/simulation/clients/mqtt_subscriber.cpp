#include "tests/simulation/clients/mqtt_subscriber.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/protocols/mqtt/session/mqtt_queues.h"
#include "broker/protocols/mqtt/state/mqtt_placement.h"
#include "tests/simulation/clients/key.h"
#include "tests/simulation/clients/mqtt_device.h"
#include "tests/simulation/clients/queue_kinds.h"

namespace warren::simulation {

namespace {

// Each message counts as a publisher of its own, above those of other clients.
constexpr std::uint64_t first_subscriber_publisher = std::uint64_t{7} << 60;

mqtt::MqttReservation reservation_of(const queue::Delivery& delivery) {
  constexpr std::uint64_t packet_ids = 8;  // few, so that each is soon used again
  return {static_cast<std::uint16_t>(delivery.number % packet_ids + 1), delivery.queue,
          delivery.held.message};
}

}  // namespace

void MqttSubscriber::step(bool is_finishing) {
  if (current_ == nullptr || !current_->is_alive()) {
    if (!is_finishing || !leftover().empty()) connect();
    return;
  }
  if (!current_->is_open) return;
  if (is_finishing) {
    if (current_->in_flight.empty() && unfinished_exchanges().empty()) current_->close();
    return;
  }
  for (std::uint64_t left = world_.draw(0, 2); left > 0; --left)
    publish();
  if (!world_.chance(150)) return;
  if (world_.chance(500)) current_->close();
  connect();
}

std::string MqttSubscriber::leftover() const {
  if (std::ranges::any_of(connections_, &Connection::is_alive))
    return client_id() + " is still connected: " + unfinished_exchanges();
  return unfinished_exchanges();
}

std::string MqttSubscriber::unfinished_exchanges() const {
  Process* leader = queue_ ? cluster_.leader_of(group_) : nullptr;
  const auto* record = leader != nullptr ? leader->state(group_)->machine().find(queue_) : nullptr;
  if (record == nullptr) return "a subscriber's queue is unavailable";
  if (record->messages.size() > 0) return "a subscriber's queue has messages";
  // The id of a purged message may stay reserved until another message needs it.
  if (purges()) return "";
  if (last_accepted_ != record->messages.next(queue::LevelNumber()).value)
    return "a subscriber has missed its last messages";
  return unreleased_.empty() ? "" : "a subscriber has an unreleased packet id";
}

// Returns true if the node knows the queue. Like imported queues, some are placed in any group.
bool MqttSubscriber::declare_queue(Process& process) {
  const catalog::Snapshot& known = process.catalog();
  const std::string name = mqtt::mqtt_queue_name(client_id(), 1);
  if (const catalog::QueueInfo* info = known.queue("/", name)) {
    queue_ = info->id;
    group_ = info->group;
    return true;
  }
  if (!known.vhost_exists("/")) return false;
  catalog::DeclareQueue command = durable_queue(process, name);
  if (number_ < 2)
    command.preferred_group =
        mqtt::mqtt_session_group(known, mqtt::mqtt_session_key(known, "/", client_id()));
  process.definitions(0).define(command, [](const Result<catalog::Outcome>&) {});
  return false;
}

void MqttSubscriber::connect() {
  const std::vector<NodeId> nodes = cluster_.serving();
  if (nodes.empty()) return;
  Process& process = *cluster_.process(nodes[world_.draw(0, nodes.size() - 1)]);
  if (!declare_queue(process)) return;
  Connection& connection = connections_.emplace_back();
  current_ = &connection;
  connection.client = this;
  connection.channel = PublishingChannel(cluster_, process, 0);
  connection.groups = &process.groups(0);
  connection.key = connection.groups->open(&connection);
  if (purges() && world_.chance(500))
    connection.groups->submit(group_,
                              {queue::ClientCommand(queue::Purge{{connection.key, 1}, queue_})});
  const auto session = std::make_shared<mqtt::MqttSession>(
      mqtt::MqttPorts{process.reactor(0), process.groups(0), process.definitions(0)}, connection);
  process.keep(session);
  connection.session = session;
  session->open({"/", client_id(), false, mqtt::mqtt_never_expires});
}

void MqttSubscriber::publish() {
  // Each body has a unique publisher id, made of this client's number and its message count.
  const Key key{first_subscriber_publisher + (number_ << 32) + ++published_, 1};
  current_->channel.publish(Publication::of(key, {mqtt::mqtt_queue_name(client_id(), 1)}));
}

// A client discards each PUBLISH whose id it has not released. MQTT 5 §4.3.3.
void MqttSubscriber::on_publish(std::uint16_t id, std::uint64_t message) {
  const auto report = [&](const char* problem) {
    world_.violation(fmt::format("{} {}: number {} after {}, packet id {}", client_id(), problem,
                                 message, last_accepted_, id));
  };
  const auto [known, is_new] = unreleased_.emplace(id, message);
  ++world_.tally[is_new ? "MQTT QoS 2 delivery" : "MQTT QoS 2 delivery repeated"];
  if (known->second != message) return report("has discarded a new message as a duplicate");
  if (!is_new) return;
  if (message <= last_accepted_) return report("has accepted a message twice or too late");
  if (message != last_accepted_ + 1 && !purges()) return report("has missed a message");
  last_accepted_ = message;
}

void MqttSubscriber::Connection::on_session_opened(Result<bool> is_present) {
  if (!is_present) return close();
  is_open = true;
  const auto opened = session.lock();
  for (const std::uint16_t id : opened->unreleased())
    send_release(id);
  queue::Consumer wanted;
  wanted.queue = client->queue_;
  wanted.channel = key;
  wanted.prefetch = 4;
  wanted.fencing_epoch = opened->epoch();
  groups->ask(client->group_, queue_group::Consume{wanted},
              [this](const Result<ConsumerNumber>& number) {
                if (!number) close();
              });
}

void MqttSubscriber::Connection::on_deliveries(std::vector<queue::Delivery> deliveries) {
  for (queue::Delivery& delivery : deliveries) {
    client->cluster_.checkers.on_delivery(client->group_, delivery);
    groups->grant(client->group_, queue_group::Taken{delivery.consumer, 1});
    waiting.push_back(std::move(delivery));
  }
  send_waiting();
}

void MqttSubscriber::Connection::send_waiting() {
  const auto open = session.lock();
  for (; !waiting.empty(); waiting.pop_front()) {
    const mqtt::MqttReservation wanted = reservation_of(waiting.front());
    if (in_flight.contains(wanted.packet_id)) break;
    if (open->state_of(wanted) == mqtt::PacketIdState::abandoned) {
      ++client->world_.tally["MQTT abandoned packet id"];
      send_release(wanted.packet_id);
    }
    if (open->state_of(wanted) != mqtt::PacketIdState::reserved) break;
    send_publish(waiting.front());
  }
  for (const queue::Delivery& delivery : waiting) {
    const mqtt::MqttReservation wanted = reservation_of(delivery);
    if (open->state_of(wanted) != mqtt::PacketIdState::free) continue;
    if (in_flight.contains(wanted.packet_id)) return;
    open->reserve(wanted, [this] { send_waiting(); });
  }
}

void MqttSubscriber::Connection::send_publish(const queue::Delivery& delivery) {
  const std::uint16_t id = reservation_of(delivery).packet_id;
  in_flight.insert(id);
  if (client->current_ != this) return;
  client->on_publish(id, delivery.number);
  await_ack([this, id, held = delivery.held] {
    service::GroupCommands commands;
    service::commands_of(commands, client->group_)
        .emplace_back(queue::Settle{{}, client->queue_, queue::SettleKind::ack, {held}});
    const auto open = session.lock();
    const auto received = open->deliver(id, [this, id] { send_release(id); });
    open->outbound().complete(*received, std::move(commands), nullptr);
  });
}

void MqttSubscriber::Connection::send_release(std::uint16_t id) {
  in_flight.insert(id);
  if (client->current_ != this) return;
  client->unreleased_.erase(id);
  await_ack([this, id] {
    session.lock()->complete_delivery(id, [this, id] {
      in_flight.erase(id);
      send_waiting();
    });
  });
}

// Acks keep their order, and may arrive after the client has connected elsewhere.
void MqttSubscriber::Connection::await_ack(std::function<void()> on_ack) {
  World& world = client->world_;
  last_ack = std::max<BootTime>(last_ack, world.now() + Milliseconds(world.draw(1, 40)));
  world.at(last_ack, [this, on_ack = std::move(on_ack)] {
    if (is_alive()) on_ack();
  });
}

void MqttSubscriber::Connection::close() {
  if (!is_alive()) return;
  channel.close();
  groups->close(std::exchange(key, 0), [](const Result<void>&) {});
  session.lock()->close({}, nullptr);
}

}  // namespace warren::simulation
