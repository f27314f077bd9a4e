// MqttChecker: compares what MQTT clients have sent with the contents of the queues. QoS 2 messages
// arrive once and in order. A will arrives once, before the messages of later connections.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/protocols/mqtt/state/mqtt_command.h"
#include "broker/queue/delivery.h"
#include "tests/simulation/world.h"

namespace warren::simulation {

class MqttChecker {
 public:
  struct Message {
    std::size_t device = 0;
    bool is_will = false;
    mqtt::MqttEpoch epoch;  // of the connection that first sent it; none if that never opened
    std::size_t required_copies = 0;
    std::map<QueueId, MessageId> arrived;
  };

  explicit MqttChecker(World& world) : world_(world) {}

  // Returns the message's number.
  std::size_t add(Message message);
  Message& at(std::size_t number) { return messages_.at(number); }
  static std::string body_of(std::size_t number);

  // REQUIRES: first deliveries come in the order of their queue.
  void on_delivery(const queue::Delivery& delivery);
  void at_end() const;

 private:
  void report(std::size_t number, const std::string& problem) const;

  World& world_;
  std::vector<Message> messages_;
  std::map<std::pair<QueueId, std::size_t>, std::size_t> last_published_;  // by queue and device
};

}  // namespace warren::simulation
