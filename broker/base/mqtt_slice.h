// MqttSlice: the native slice (native_format.h) of a message that was published over MQTT. It is
// defined here because the store of retained messages and the AMQP 1.0 codec also read it. Pure
// views: any thread.
//
//   format (1)
//   flags (1)               bits 0-1: QoS, 2: retain, 3: text payload, 4: expires
//   routing key hash (4)    the low bits of routing::stable_hash
//   topic, client id, response exchange     each after its length as a varint
//   expiry interval, time of publishing     varints, if it expires
//   properties              the rest
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace warren {

struct MqttSlice {
  std::uint8_t qos = 0;
  bool retain = false;
  bool is_text = false;  // the Payload Format Indicator
  // Dead-lettering or a shovel can change the routing key, and `topic` then no longer applies.
  std::uint32_t routing_key_hash = 0;
  std::string_view topic;
  std::string_view client_id;          // of the publisher
  std::string_view response_exchange;  // empty unless the message has a Response Topic
  std::optional<std::uint32_t> expiry_s;
  std::uint64_t published_at_ms = 0;  // since the Unix epoch; stored only with `expiry_s`
  std::string_view properties;        // in MQTT 5 encoding, as subscribers receive them
};

void append_mqtt_slice(std::string& out, const MqttSlice& slice);
// Returns nothing for another format or a malformed slice. `properties` is not validated.
std::optional<MqttSlice> read_mqtt_slice(std::string_view native);

// The headers in which the message's AMQP 0-9-1 properties carry the Response Topic, as a routing
// key, and Correlation Data that does not fit `correlation_id`.
inline constexpr std::string_view response_topic_header = "x-reply-to-topic";
inline constexpr std::string_view correlation_data_header = "x-correlation-id";

}  // namespace warren
