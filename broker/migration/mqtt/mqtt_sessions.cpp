#include "broker/migration/mqtt/mqtt_sessions.h"

#include <algorithm>
#include <set>

#include "broker/protocols/mqtt/codec/delivery_converter.h"
#include "broker/protocols/mqtt/codec/publish_converter.h"
#include "broker/protocols/mqtt/codec/topic.h"

namespace warren::migration {

namespace {

constexpr std::string_view session_queue_prefix = "mqtt-subscription-";

}  // namespace

std::string mqtt_queue_of(std::string_view client_id, bool is_qos0) {
  return fmt::format("{}{}qos{}", session_queue_prefix, client_id, is_qos0 ? 0 : 1);
}

std::optional<std::string> mqtt_client_of(std::string_view queue) {
  if (!queue.starts_with(session_queue_prefix)) return std::nullopt;
  queue.remove_prefix(session_queue_prefix.size());
  if (!queue.ends_with("qos0") && !queue.ends_with("qos1")) return std::nullopt;
  queue.remove_suffix(std::string_view("qos0").size());
  return queue.empty() ? std::nullopt : std::optional(std::string(queue));
}

std::string will_queue_of(std::string_view client_id) {
  return fmt::format("{}{}", will_queue_prefix, client_id);
}

// A message that matches both kinds of subscription is in both queues. Warren would drop the copy
// in the queue for QoS 0, and RabbitMQ delivers both.
std::string MqttSession::queue_for(std::string_view routing_key, bool is_qos0) const {
  std::string topic;
  mqtt::to_topic(routing_key, false, topic);
  const auto matches = [&](const std::string& filter) {
    return mqtt::topic_matches(filter, topic);
  };
  const bool is_of_qos1 =
      has_qos1_queue && (!is_qos0 || !has_qos0_queue || std::ranges::any_of(qos1_filters, matches));
  return mqtt_queue_of(client_id, !is_of_qos1);
}

void MqttSessions::load_definitions(const json::value& definitions) {
  sessions_.clear();
  for (const json::value& queue : items_of(member(definitions, "queues"))) {
    const std::string name = text_at(queue, "name");
    const std::optional<std::string> client_id = mqtt_client_of(name);
    if (!client_id) continue;
    std::shared_ptr<MqttSession>& session = sessions_[{text_at(queue, "vhost"), *client_id}];
    if (!session) session = std::make_shared<MqttSession>(MqttSession{*client_id});
    (name.ends_with('0') ? session->has_qos0_queue : session->has_qos1_queue) = true;
  }
  for (const json::value& binding : items_of(member(definitions, "bindings"))) {
    const std::string queue = text_at(binding, "destination");
    const auto found =
        sessions_.find({text_at(binding, "vhost"), mqtt_client_of(queue).value_or("")});
    if (found == sessions_.end()) continue;
    MqttSession& session = *found->second;
    if (!member(member(binding, "arguments"), "x-binding-key").is_null()) {
      session.is_mqtt5 = true;
      session.exchange = text_at(binding, "source");
    }
    std::string filter = mqtt::filter_of_binding_key(text_at(binding, "routing_key"), false);
    if (queue.ends_with('1') && mqtt::is_valid_filter(filter))
      session.qos1_filters.push_back(std::move(filter));
  }
}

void MqttSessions::assign(std::vector<Queue>& queues) const {
  std::map<const MqttSession*, int> counts;
  for (Queue& queue : queues) {
    const auto found = sessions_.find({queue.vhost, mqtt_client_of(queue.name).value_or("")});
    if (found == sessions_.end()) continue;
    queue.session = found->second;
    ++counts[queue.session.get()];
  }
  std::erase_if(queues, [&](const Queue& queue) {
    const MqttSession* session = queue.session.get();
    return session != nullptr && session->is_mqtt5 && session->has_qos0_queue &&
           session->has_qos1_queue && counts[session] < 2;
  });
}

void add_will_slice(Message& message, const Queue& queue) {
  mqtt::DeliveryConverter to_packet;
  mqtt::Publish will =
      to_packet.convert({.properties = message.properties, .body = message.body.memory()}, {})
          .publish;
  std::string topic;
  mqtt::to_topic(*queue.will_key, false, topic);
  will.topic = topic;
  will.message_expiry_s.reset();  // the message's TTL is the delay
  mqtt::PublishConverter to_message;
  const auto converted =
      to_message.convert(will, {.exchange = "amq.topic", .routing_key = *queue.will_key});
  if (converted) message.native = converted->native;
}

}  // namespace warren::migration
