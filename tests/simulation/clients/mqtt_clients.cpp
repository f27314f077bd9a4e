#include "tests/simulation/clients/mqtt_clients.h"
#include "tests/support/mqtt_state.h"

#include <fmt/format.h>

#include <algorithm>

namespace warren::simulation {

void MqttClients::start_subscribers() {
  is_running_ = true;
  for (std::size_t number = 0; number < 4; ++number)
    step(subscribers_.emplace_back(cluster_, number));
}

void MqttClients::start_devices() {
  is_running_ = true;
  for (std::size_t number = 0; number < 4; ++number)
    step(devices_.emplace_back(cluster_, checker_, targets_, number));
  step_late_writer();
}

void MqttClients::step_late_writer() {
  if (!is_running_) return;
  late_writer_.step(is_finishing_);
  world_.after_us(world_.draw(5'000, 150'000), [this] { step_late_writer(); });
}

void MqttClients::step(MqttSubscriber& subscriber) {
  if (!is_running_) return;
  subscriber.step(is_finishing_);
  world_.after_us(world_.draw(5'000, 100'000), [this, &subscriber] { step(subscriber); });
}

void MqttClients::step(MqttDevice& device) {
  if (!is_running_) return;
  if (declare_targets()) device.step(is_finishing_);
  world_.after_us(world_.draw(5'000, 150'000), [this, &device] { step(device); });
}

// Returns true once both exist. Different nodes place them in different groups.
bool MqttClients::declare_targets() {
  if (targets_.size() == 2) return true;
  const std::vector<NodeId> nodes = cluster_.serving();
  if (nodes.empty()) return false;
  Process& process = *cluster_.process(nodes[world_.draw(0, nodes.size() - 1)]);
  const std::string name = fmt::format("mqtt{}", targets_.size());
  if (const catalog::QueueInfo* info = process.catalog().queue("/", name))
    targets_.push_back(*info);
  else
    process.definitions(0).define(durable_queue(process, name),
                                  [](const Result<catalog::Outcome>&) {});
  return false;
}

void MqttClients::finish() {
  if (!is_running_) return;
  wind_down();
  const bool has_finished = await([this] { return unfinished_work(); });
  is_running_ = false;
  if (!has_finished) return;
  read_targets();
  if (!world_.failed()) checker_.at_end();
}

bool MqttClients::await(const std::function<std::string()>& leftover) {
  int quiet_rounds = 0;
  for (int round = 0; round < 600 && quiet_rounds < 3 && !world_.failed(); ++round) {
    world_.run_until(world_.now() + Milliseconds(200));
    quiet_rounds = leftover().empty() ? quiet_rounds + 1 : 0;
  }
  if (!world_.failed() && quiet_rounds == 0)
    world_.violation("MQTT clients are stuck: " + leftover());
  return !world_.failed();
}

std::string MqttClients::unfinished_work() const {
  for (const MqttDevice& device : devices_)
    if (std::string left = device.leftover(); !left.empty()) return left;
  for (const MqttSubscriber& subscriber : subscribers_)
    if (std::string left = subscriber.leftover(); !left.empty()) return left;
  if (std::string left = late_writer_.leftover(); !left.empty()) return left;
  for (GroupId group(1); group.value <= cluster_.groups; ++group) {
    Process* leader = cluster_.leader_of(group);
    if (leader == nullptr) return "a group has no leader";
    const queue::Machine& machine = leader->state(group)->machine();
    if (!machine.transactions().records().empty()) return "a transaction is unfinished";
    for (const auto& [id, record] : mqtt::sessions_of(*leader->state(group)).records())
      if (record.owner || record.next_due() != mqtt::MqttSessionRecord::not_due)
        return record.key.client_id + " has a connection or a will, or has not expired";
  }
  return "";
}

std::string MqttClients::unread_messages() const {
  for (const catalog::QueueInfo& target : targets_) {
    Process* leader = cluster_.leader_of(target.group);
    if (leader == nullptr) return "a group has no leader";
    const auto* record = leader->state(target.group)->machine().find(target.id);
    if (record != nullptr && record->messages.size() > 0) return target.name + " has messages";
  }
  return "";
}

// A node may still leave the cluster, so the reader starts again if its process ends.
void MqttClients::read_targets() {
  std::weak_ptr<bool> process_alive;
  await([&]() -> std::string {
    if (!process_alive.expired() || cluster_.serving().empty()) return unread_messages();
    Process& process = *cluster_.process(cluster_.serving().front());
    const auto token = std::make_shared<bool>();
    process.keep(token);
    process_alive = token;
    reader_ = &process.groups(0);
    reader_key_ = reader_->open(this);
    for (const catalog::QueueInfo& target : targets_) {
      queue::Consumer wanted;
      wanted.queue = target.id;
      wanted.channel = reader_key_;
      // With more, a change of leader could reorder the deliveries.
      wanted.prefetch = 1;
      reader_->ask(target.group, queue_group::Consume{wanted},
                   [](const Result<ConsumerNumber>&) {});
    }
    return "the queues are not being read";
  });
  if (!process_alive.expired()) reader_->close(reader_key_, [](const Result<void>&) {});
}

void MqttClients::on_deliveries(std::vector<queue::Delivery> deliveries) {
  for (const queue::Delivery& delivery : deliveries) {
    const GroupId group =
        std::ranges::find(targets_, delivery.queue, &catalog::QueueInfo::id)->group;
    checker_.on_delivery(delivery);
    cluster_.checkers.on_delivery(group, delivery);
    reader_->grant(group, queue_group::Taken{delivery.consumer, 1});
    const queue::Settle ack{
        {reader_key_, 0}, delivery.queue, queue::SettleKind::ack, {delivery.held}};
    reader_->submit(group, {queue::ClientCommand(ack)});
  }
}

}  // namespace warren::simulation
