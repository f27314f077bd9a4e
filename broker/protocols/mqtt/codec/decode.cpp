#include "broker/protocols/mqtt/codec/decode.h"

#include <algorithm>
#include <utility>

#include "broker/protocols/mqtt/codec/layout.h"
#include "broker/protocols/mqtt/codec/properties.h"

namespace warren::mqtt {

namespace {

template <typename T>
Decoded<T> finish_packet(PacketReader& reader, T packet) {
  reader.require(reader.at_end(), ReasonCode::malformed_packet, "the packet has extra bytes");
  if (!reader.ok()) return std::unexpected(reader.error());
  return packet;
}

Qos qos_in_header(const Packet& packet) {
  return (packet.flags >> layout::qos_shift) & layout::qos_mask;
}

bool has_valid_flags(const Packet& packet) {
  using enum PacketType;
  const Qos qos = qos_in_header(packet);
  if (packet.type == publish) return qos <= 2;
  if (packet.type == subscribe || packet.type == unsubscribe) return qos == 1;
  return packet.type != connect || packet.flags == 0;
}

// For exchanges that store the identifier or match it to a request. The others only echo it.
PacketId read_packet_id(PacketReader& reader) {
  const PacketId id = reader.u16();
  reader.require(id != 0, ReasonCode::protocol_error, "the packet identifier is 0");
  return id;
}

Connect read_protocol_level(PacketReader& reader) {
  const std::string_view name = reader.binary();
  const std::uint8_t level = reader.u8();
  const auto version = static_cast<Version>(level & ~layout::bridge);
  reader.require(name == "MQTT" || name == "MQIsdp", ReasonCode::malformed_packet,
                 "unknown protocol name");
  reader.require(
      version >= Version::v3_1 && version <= Version::v5 && name == layout::protocol_name(version),
      ReasonCode::unsupported_protocol_version, "unsupported protocol version");
  return {.version = version, .is_bridge = (level & layout::bridge) != 0};
}

void read_connect_properties(PacketReader& reader, Connect& connect) {
  using enum PropertyId;
  connect.properties = read_properties(reader, connect.version, PacketType::connect);
  bool has_authentication_data = false;
  PropertyReader list(connect.properties);
  for (Property property; list.next(property);) {
    const PropertyId id = property.id;
    const std::uint32_t number = property.number;
    if (id == session_expiry_interval) connect.session_expiry_s = number;
    if (id == receive_maximum) connect.receive_maximum = static_cast<std::uint16_t>(number);
    if (id == maximum_packet_size)
      connect.maximum_packet_size = std::min(number, largest_packet_bytes);
    if (id == topic_alias_maximum) connect.topic_alias_maximum = static_cast<std::uint16_t>(number);
    if (id == request_response_information) connect.request_response_information = number != 0;
    if (id == request_problem_information) connect.request_problem_information = number != 0;
    if (id == authentication_method) connect.authentication_method = property.value;
    if (id == authentication_data) has_authentication_data = true;
  }
  reader.require(connect.authentication_method || !has_authentication_data,
                 ReasonCode::protocol_error, "authentication data without a method");
}

std::optional<Will> read_will(PacketReader& reader, Version version, std::uint8_t flags) {
  if ((flags & layout::will) == 0) return std::nullopt;
  Will will;
  Publish& message = will.message;
  message.qos = (flags >> layout::will_qos_shift) & layout::qos_mask;
  message.retain = (flags & layout::will_retain) != 0;
  reader.require(message.qos <= 2, ReasonCode::malformed_packet, "the will has QoS 3");
  message.properties = read_properties(reader, version, will_properties);
  PropertyReader list(message.properties);
  for (Property property; list.next(property);) {
    if (property.id == PropertyId::will_delay_interval) will.delay_s = property.number;
    if (property.id == PropertyId::message_expiry_interval)
      message.message_expiry_s = property.number;
  }
  message.topic = reader.string();
  message.payload = reader.binary();
  if (message.topic.empty() && message.payload.empty()) return std::nullopt;
  reader.require(is_publishable(message.topic), ReasonCode::topic_name_invalid,
                 "the will's topic is empty, or contains a wildcard");
  return will;
}

SubscriptionOptions read_subscription_options(PacketReader& reader, Version version) {
  const std::uint8_t defined = version == Version::v5 ? layout::options_defined : layout::qos_mask;
  const std::uint8_t bits = reader.u8() & defined;
  const SubscriptionOptions options{
      .qos = static_cast<Qos>(bits & layout::qos_mask),
      .no_local = (bits & layout::no_local) != 0,
      .retain_as_published = (bits & layout::retain_as_published) != 0,
      .retain_handling = static_cast<RetainHandling>(bits >> layout::retain_handling_shift)};
  reader.require(options.qos <= 2 && options.retain_handling <= RetainHandling::do_not_send,
                 ReasonCode::protocol_error, "a subscription has QoS 3 or Retain Handling 3");
  return options;
}

bool has_next_filter(PacketReader& reader, std::size_t filters_read) {
  if (reader.at_end())
    reader.require(filters_read > 0, ReasonCode::protocol_error, "the packet has no topic filter");
  else
    reader.require(filters_read < filters_per_packet_limit, ReasonCode::quota_exceeded,
                   "the packet has more than 10,000 topic filters");
  return !reader.at_end();
}

}  // namespace

Decoded<std::optional<Packet>> peek_packet(std::string_view unread, std::size_t max_packet_bytes) {
  PacketReader reader(unread);
  const std::uint8_t first = reader.u8();
  Packet packet{.type = static_cast<PacketType>(first >> layout::type_shift),
                .flags = static_cast<std::uint8_t>(first & 0x0f)};
  reader.require(packet.type >= PacketType::connect && has_valid_flags(packet),
                 ReasonCode::malformed_packet, "the fixed header has an invalid type or flags");
  packet.remaining_length = reader.variable_integer();
  if (reader.is_truncated()) return std::nullopt;
  packet.header_bytes = static_cast<std::uint8_t>(unread.size() - reader.rest().size());
  packet.content = reader.rest().substr(0, packet.remaining_length);
  reader.require(packet.size() <= max_packet_bytes, ReasonCode::packet_too_large,
                 "the packet exceeds the maximum size");
  if (packet.type == PacketType::pingreq || packet.type == PacketType::pingresp)
    reader.require(packet.remaining_length == 0, ReasonCode::malformed_packet,
                   "a ping must be empty");
  if (!reader.ok()) return std::unexpected(reader.error());
  return packet;
}

Decoded<Version> decode_version(const Packet& connect) {
  PacketReader reader(connect.content);
  const Version version = read_protocol_level(reader).version;
  if (!reader.ok()) return std::unexpected(reader.error());
  return version;
}

Decoded<Connect> decode_connect(const Packet& packet) {
  PacketReader reader(packet.content);
  Connect connect = read_protocol_level(reader);
  const std::uint8_t flags = reader.u8();
  connect.clean_start = (flags & layout::clean_start) != 0;
  connect.keep_alive_s = reader.u16();
  read_connect_properties(reader, connect);
  connect.client_id = reader.string();
  connect.will = read_will(reader, connect.version, flags);
  // In MQTT 3.1 the packet may end before a field that the flags announce.
  const auto has = [&](std::uint8_t flag) {
    return (flags & flag) != 0 && (connect.version != Version::v3_1 || !reader.at_end());
  };
  if (has(layout::user_name)) connect.user_name = reader.string();
  if (has(layout::password)) connect.password = reader.binary();
  reader.require(connect.version == Version::v5 || connect.user_name || !connect.password,
                 ReasonCode::bad_user_name_or_password, "a password without a user name");
  return finish_packet(reader, connect);
}

Decoded<Connack> decode_connack(const Packet& packet, Version version) {
  using enum PropertyId;
  PacketReader reader(packet.content);
  const std::uint8_t flags = reader.u8();
  const std::uint8_t code = reader.u8();
  const bool is_return_code = code < layout::return_codes.size();
  reader.require(flags <= 1 && (is_return_code || version == Version::v5),
                 ReasonCode::malformed_packet, "the CONNACK has invalid flags or an invalid code");
  Connack connack{.reason = is_return_code ? layout::return_codes[code] : ReasonCode{code},
                  .session_present = flags == 1};
  // A server without version 5 refuses it in the older format.
  if (reader.at_end() && is_failure(connack.reason)) return finish_packet(reader, connack);
  PropertyReader list(read_properties(reader, version, packet.type));
  for (Property property; list.next(property);) {
    const PropertyId id = property.id;
    const auto short_number = static_cast<std::uint16_t>(property.number);
    if (id == session_expiry_interval) connack.session_expiry_s = property.number;
    if (id == receive_maximum) connack.receive_maximum = short_number;
    if (id == maximum_packet_size)
      connack.maximum_packet_size = std::min(property.number, largest_packet_bytes);
    if (id == topic_alias_maximum) connack.topic_alias_maximum = short_number;
    if (id == server_keep_alive) connack.server_keep_alive_s = short_number;
    if (id == assigned_client_identifier) connack.assigned_client_id = property.value;
    if (id == reason_string) connack.reason_string = property.value;
  }
  return finish_packet(reader, connack);
}

bool has_publish_head(const Packet& packet, Version version) {
  if (packet.is_complete()) return true;
  PacketReader reader(packet.content);
  reader.binary();
  if (qos_in_header(packet) > 0) reader.u16();
  read_properties(reader, version, packet.type);
  return !reader.is_truncated();
}

Decoded<Publish> decode_publish(const Packet& packet, Version version, SentBy sender) {
  PacketReader reader(packet.content);
  Publish publish{.topic = reader.string(),
                  .qos = qos_in_header(packet),
                  .retain = (packet.flags & layout::retain) != 0};
  publish.duplicate = publish.qos > 0 && (packet.flags & layout::duplicate) != 0;
  if (publish.qos > 0) publish.packet_id = publish.qos == 1 ? reader.u16() : read_packet_id(reader);
  publish.properties = read_properties(reader, version, packet.type);
  PropertyReader list(publish.properties);
  for (Property property; list.next(property);) {
    if (property.id == PropertyId::message_expiry_interval)
      publish.message_expiry_s = property.number;
    if (property.id == PropertyId::topic_alias)
      publish.topic_alias = static_cast<std::uint16_t>(property.number);
    if (property.id == PropertyId::subscription_identifier)
      reader.require(sender == SentBy::server, ReasonCode::protocol_error,
                     "a client's PUBLISH has a subscription identifier");
  }
  if (publish.topic.empty())
    reader.require(publish.topic_alias != 0, ReasonCode::protocol_error,
                   "the PUBLISH has neither a topic nor an alias");
  else
    reader.require(is_publishable(publish.topic), ReasonCode::topic_name_invalid,
                   "the topic contains a wildcard");
  if (!reader.ok()) return std::unexpected(reader.error());
  publish.payload = reader.rest();
  return publish;
}

Decoded<Ack> decode_ack(const Packet& packet, Version version) {
  PacketReader reader(packet.content);
  Ack ack{packet.type, packet.type == PacketType::puback ? reader.u16() : read_packet_id(reader)};
  if (version == Version::v5 && !reader.at_end()) ack.reason = ReasonCode{reader.u8()};
  if (!reader.at_end()) read_properties(reader, version, packet.type);
  return finish_packet(reader, ack);
}

Decoded<Subscribe> decode_subscribe(const Packet& packet, Version version) {
  PacketReader reader(packet.content);
  Subscribe subscribe{.packet_id = reader.u16()};
  PropertyReader list(read_properties(reader, version, packet.type));
  for (Property property; list.next(property);)
    if (property.id == PropertyId::subscription_identifier)
      subscribe.subscription_id = property.number;
  while (has_next_filter(reader, subscribe.entries.size())) {
    subscribe.entries.push_back({reader.string(), read_subscription_options(reader, version)});
    if (reader.rest().size() == 1) reader.u8();  // too short to be another filter
  }
  return finish_packet(reader, std::move(subscribe));
}

Decoded<Unsubscribe> decode_unsubscribe(const Packet& packet, Version version) {
  PacketReader reader(packet.content);
  Unsubscribe unsubscribe{.packet_id = reader.u16()};
  read_properties(reader, version, packet.type);
  while (has_next_filter(reader, unsubscribe.filters.size())) {
    unsubscribe.filters.push_back(reader.string());
    if (reader.rest().size() == 1) reader.u8();  // a QoS after the last filter, as in SUBSCRIBE
  }
  return finish_packet(reader, std::move(unsubscribe));
}

Decoded<SubscriptionAck> decode_subscription_ack(const Packet& packet, Version version) {
  PacketReader reader(packet.content);
  SubscriptionAck ack{packet.type, read_packet_id(reader)};
  read_properties(reader, version, packet.type);
  if (version == Version::v5 || packet.type == PacketType::suback) {
    while (has_next_filter(reader, ack.reasons.size()))
      ack.reasons.push_back(ReasonCode{reader.u8()});
  }
  return finish_packet(reader, std::move(ack));
}

Decoded<Disconnect> decode_disconnect(const Packet& packet, Version version) {
  PacketReader reader(packet.content);
  Disconnect disconnect;
  if (version == Version::v5 && !reader.at_end()) disconnect.reason = ReasonCode{reader.u8()};
  if (reader.at_end()) return disconnect;
  PropertyReader list(read_properties(reader, version, packet.type));
  for (Property property; list.next(property);) {
    if (property.id == PropertyId::session_expiry_interval)
      disconnect.session_expiry_s = property.number;
    if (property.id == PropertyId::reason_string) disconnect.reason_string = property.value;
  }
  return finish_packet(reader, disconnect);
}

}  // namespace warren::mqtt
