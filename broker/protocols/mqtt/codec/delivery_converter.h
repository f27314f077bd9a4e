// DeliveryConverter: turns a stored message of any protocol into a PUBLISH. A message that was
// published over MQTT keeps its properties, in their order. It reuses its buffers, and connections
// may share one. Pure: any thread, one at a time. Source: RabbitMQ 4.2's conversion.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/standstills.h"
#include "broker/protocols/mqtt/codec/packets.h"

namespace warren::amqp10 {
struct BasicView;
}  // namespace warren::amqp10

namespace warren::mqtt {

struct StoredMessage {
  std::string_view routing_key;
  std::string_view properties;  // raw 0-9-1 properties, as a consumer should see them
  std::string_view native;      // may be empty
  std::string_view body;        // all of it, or empty if it follows in parts
};

struct DeliveryContext {
  Version version = Version::v5;
  std::string_view exchange;  // an AMQP 1.0 reply-to on this exchange becomes the Response Topic
  std::uint64_t now_ms = 0;   // since the Unix epoch
  const Standstills* standstills = &no_standstills;  // they do not count as time waited
};

struct ConvertedDelivery {
  // It has the publisher's QoS and retain flag, and the remaining expiry. The topic is empty if it
  // must be derived from the routing key: the message is from another protocol, or has a new key.
  Publish publish;
  std::string_view publisher_id;  // the client id; empty for other protocols
  // The payload is the value of an AMQP 1.0 body, and must be copied. Otherwise it is the body.
  bool is_payload_converted = false;
  // Set if an encoded AMQP 1.0 body follows in parts: the properties in case it is a binary value.
  std::optional<std::string_view> value_properties;
};

class DeliveryConverter {
 public:
  // The result points into the message and this object, until the next call. Never fails: a
  // property that MQTT cannot express is left out.
  ConvertedDelivery convert(const StoredMessage& message, const DeliveryContext& context);

 private:
  std::optional<std::string_view> convert_body(std::string_view sections);
  void add_properties(const amqp10::BasicView& view, std::optional<std::string_view> response_key);

  std::string properties_;
  std::string value_properties_;
  std::string payload_;
  std::string scratch_;
};

}  // namespace warren::mqtt
