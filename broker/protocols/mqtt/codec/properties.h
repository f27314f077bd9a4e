// The property lists of MQTT 5, which are read in place. A list does not include its length. Pure:
// any thread. Source: MQTT 5.0 §2.2.2.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "broker/protocols/mqtt/codec/packets.h"
#include "broker/protocols/mqtt/codec/wire.h"

namespace warren::mqtt {

enum class PropertyId : std::uint8_t {
  payload_format_indicator = 0x01,
  message_expiry_interval = 0x02,
  content_type = 0x03,
  response_topic = 0x08,
  correlation_data = 0x09,
  subscription_identifier = 0x0b,
  session_expiry_interval = 0x11,
  assigned_client_identifier = 0x12,
  server_keep_alive = 0x13,
  authentication_method = 0x15,
  authentication_data = 0x16,
  request_problem_information = 0x17,
  will_delay_interval = 0x18,
  request_response_information = 0x19,
  response_information = 0x1a,
  server_reference = 0x1c,
  reason_string = 0x1f,
  receive_maximum = 0x21,
  topic_alias_maximum = 0x22,
  topic_alias = 0x23,
  maximum_qos = 0x24,
  retain_available = 0x25,
  user_property = 0x26,
  maximum_packet_size = 0x27,
  wildcard_subscription_available = 0x28,
  subscription_identifier_available = 0x29,
  shared_subscription_available = 0x2a,
};

// Whether a server passes this property of a message to subscribers unchanged.
constexpr bool is_forwarded(PropertyId id) {
  using enum PropertyId;
  return id == payload_format_indicator || id == content_type || id == response_topic ||
         id == correlation_data || id == user_property;
}

struct Property {
  PropertyId id = PropertyId::user_property;
  std::uint32_t number = 0;
  std::string_view name;     // of a User Property
  std::string_view value;    // a string or binary data
  std::string_view encoded;  // the whole property; ignored by append_property()
};

// Iterates over a list: for (Property property; list.next(property);). It stops at an unknown or
// truncated property, so it is safe on any bytes.
class PropertyReader {
 public:
  explicit PropertyReader(std::string_view list) : reader_(list) {}

  bool next(Property& property) { return !reader_.at_end() && read(property); }
  bool ok() const { return reader_.ok(); }

 private:
  bool read(Property& property);

  PacketReader reader_;
};

// Stands for the will in a CONNECT, which has a property list of its own.
inline constexpr PacketType will_properties{0};
// Reads a list and its length, and validates it for a packet of this type. Before version 5 it
// reads nothing. Errors are recorded in `reader`.
std::string_view read_properties(PacketReader& reader, Version version, PacketType type);
// Whether a stored list is valid, and has only properties that subscribers receive unchanged.
bool is_forwardable(std::string_view encoded);

// REQUIRES: strings of at most 65,535 bytes.
void append_property(std::string& list, const Property& property);

}  // namespace warren::mqtt
