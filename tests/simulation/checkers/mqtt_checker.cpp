#include "tests/simulation/checkers/mqtt_checker.h"

#include <fmt/format.h>

#include "tests/simulation/clients/key.h"

namespace warren::simulation {

namespace {

// Each message counts as a publisher of its own, above those of other clients.
constexpr std::uint64_t first_mqtt_publisher = std::uint64_t{3} << 60;

}  // namespace

std::size_t MqttChecker::add(Message message) {
  messages_.push_back(std::move(message));
  return messages_.size() - 1;
}

std::string MqttChecker::body_of(std::size_t number) {
  return Key{first_mqtt_publisher + number, 1}.octets();
}

void MqttChecker::on_delivery(const queue::Delivery& delivery) {
  const std::size_t number = Key::parse(delivery.content.body).publisher - first_mqtt_publisher;
  Message& message = at(number);
  const auto [copy, is_first] = message.arrived.emplace(delivery.queue, delivery.held.message);
  if (copy->second != delivery.held.message) report(number, "was published twice");
  if (!is_first) return;
  ++world_.tally[message.is_will ? "MQTT will" : "MQTT QoS 2 message"];
  const std::pair stream(delivery.queue, message.device);
  if (const auto last = last_published_.find(stream); last != last_published_.end()) {
    const bool is_late = message.is_will ? message.epoch && at(last->second).epoch > message.epoch
                                         : last->second > number;
    if (is_late) report(number, "was overtaken");
  }
  if (!message.is_will) last_published_[stream] = number;
}

void MqttChecker::at_end() const {
  for (std::size_t number = 0; number < messages_.size(); ++number)
    if (messages_[number].arrived.size() < messages_[number].required_copies)
      report(number, "is lost");
}

void MqttChecker::report(std::size_t number, const std::string& problem) const {
  const Message& message = messages_[number];
  world_.violation(fmt::format("{} {}: number {}, device {}, epoch {}",
                               message.is_will ? "a will" : "a QoS 2 message", problem, number,
                               message.device, message.epoch));
}

}  // namespace warren::simulation
