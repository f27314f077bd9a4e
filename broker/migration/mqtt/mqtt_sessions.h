// MqttSessions: the MQTT sessions of a RabbitMQ, as its definitions show them. A session is a queue
// for each QoS, with a binding for each subscription. Pure.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/migration/addressing.h"

namespace warren::migration {

std::string mqtt_queue_of(std::string_view client_id, bool is_qos0);
// The reverse. Returns nothing for any other queue.
std::optional<std::string> mqtt_client_of(std::string_view queue);

// The client id follows it, in the name of the queue that holds a delayed will.
inline constexpr std::string_view will_queue_prefix = "mqtt-will-";
std::string will_queue_of(std::string_view client_id);

struct MqttSession {
  std::string client_id, exchange;
  bool is_mqtt5 = false;
  bool has_qos0_queue = false, has_qos1_queue = false;
  std::vector<std::string> qos1_filters;

  // The queue that a message came from, as far as its delivery shows.
  std::string queue_for(std::string_view routing_key, bool is_qos0) const;
};

class MqttSessions {
 public:
  void load_definitions(const json::value& definitions);
  // Sets Queue::session. Removes a queue whose session has a second one that is not in `queues`,
  // because the two can only be read together.
  void assign(std::vector<Queue>& queues) const;

 private:
  std::map<QueueName, std::shared_ptr<MqttSession>> sessions_;  // by vhost and client id
};

// RabbitMQ's delayed will is an MQTT message, which dead-lettering must not add properties to.
// REQUIRES: `queue.will_key` is set.
void add_will_slice(Message& message, const Queue& queue);

}  // namespace warren::migration
