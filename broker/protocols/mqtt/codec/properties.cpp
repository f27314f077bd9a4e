#include "broker/protocols/mqtt/codec/properties.h"

#include <initializer_list>
#include <utility>

namespace warren::mqtt {

namespace {

enum class PropertyType : std::uint8_t { unknown, flag, u16, u32, variable, string, binary, pair };

struct PropertyRule {
  PropertyType type = PropertyType::unknown;
  std::uint32_t packets = 0;  // a bit for each type of packet that may have it
};

constexpr std::uint32_t packet_bits(std::initializer_list<PacketType> types) {
  std::uint32_t bits = 0;
  for (const PacketType type : types)
    bits |= 1u << std::to_underlying(type);
  return bits;
}

PropertyRule rule_of(PropertyId id) {
  using enum PacketType;
  using enum PropertyType;
  constexpr std::uint32_t messages = packet_bits({publish, will_properties});
  constexpr std::uint32_t handshake = packet_bits({connect, connack});
  switch (id) {
    case PropertyId::payload_format_indicator:
      return {flag, messages};
    case PropertyId::message_expiry_interval:
      return {u32, messages};
    case PropertyId::content_type:
    case PropertyId::response_topic:
      return {string, messages};
    case PropertyId::correlation_data:
      return {binary, messages};
    case PropertyId::subscription_identifier:
      return {variable, packet_bits({publish, subscribe})};
    case PropertyId::session_expiry_interval:
      return {u32, handshake | packet_bits({disconnect})};
    case PropertyId::assigned_client_identifier:
    case PropertyId::response_information:
      return {string, packet_bits({connack})};
    case PropertyId::server_keep_alive:
      return {u16, packet_bits({connack})};
    case PropertyId::authentication_method:
      return {string, handshake | packet_bits({auth})};
    case PropertyId::authentication_data:
      return {binary, handshake | packet_bits({auth})};
    case PropertyId::request_problem_information:
    case PropertyId::request_response_information:
      return {flag, packet_bits({connect})};
    case PropertyId::will_delay_interval:
      return {u32, packet_bits({will_properties})};
    case PropertyId::server_reference:
      return {string, packet_bits({connack, disconnect})};
    case PropertyId::reason_string:
      return {string, ~(messages | packet_bits({connect, subscribe, unsubscribe}))};
    case PropertyId::receive_maximum:
    case PropertyId::topic_alias_maximum:
      return {u16, handshake};
    case PropertyId::topic_alias:
      return {u16, packet_bits({publish})};
    case PropertyId::user_property:
      return {pair, UINT32_MAX};
    case PropertyId::maximum_packet_size:
      return {u32, handshake};
    case PropertyId::maximum_qos:
    case PropertyId::retain_available:
    case PropertyId::wildcard_subscription_available:
    case PropertyId::subscription_identifier_available:
    case PropertyId::shared_subscription_available:
      return {flag, packet_bits({connack})};
  }
  return {};
}

void check_property(PacketReader& reader, const Property& property, PacketType packet) {
  using enum ReasonCode;
  const PropertyId id = property.id;
  const PropertyRule rule = rule_of(id);
  reader.require((rule.packets & packet_bits({packet})) != 0, malformed_packet,
                 "a property is not allowed in this packet");
  if (rule.type == PropertyType::string || rule.type == PropertyType::pair)
    reader.require(is_mqtt_string(property.name) && is_mqtt_string(property.value),
                   malformed_packet, "a property is not valid UTF-8, or contains NUL");
  if (rule.type == PropertyType::flag)
    reader.require(property.number <= 1, protocol_error, "a property must be 0 or 1");
  if (id == PropertyId::receive_maximum || id == PropertyId::maximum_packet_size ||
      id == PropertyId::subscription_identifier)
    reader.require(property.number != 0, protocol_error, "a property must not be 0");
  if (id == PropertyId::topic_alias)
    reader.require(property.number != 0, topic_alias_invalid, "the topic alias is 0");
  if (id == PropertyId::response_topic)
    reader.require(is_publishable(property.value), protocol_error,
                   "the response topic is empty, or contains a wildcard");
}

bool may_repeat(PropertyId id, PacketType packet) {
  return id == PropertyId::user_property ||
         (id == PropertyId::subscription_identifier && packet == PacketType::publish);
}

void check_property_list(PacketReader& reader, std::string_view encoded, PacketType type) {
  PropertyReader list(encoded);
  std::uint64_t seen = 0;
  for (Property property; list.next(property);) {
    check_property(reader, property, type);
    const std::uint64_t bit = std::uint64_t{1} << std::to_underlying(property.id);
    reader.require((seen & bit) == 0 || may_repeat(property.id, type), ReasonCode::protocol_error,
                   "a property is repeated");
    seen |= bit;
  }
  reader.require(list.ok(), ReasonCode::malformed_packet, "a property is unknown or truncated");
}

}  // namespace

bool PropertyReader::read(Property& property) {
  const std::string_view start = reader_.rest();
  property = {.id = PropertyId{reader_.u8()}};
  switch (rule_of(property.id).type) {
    case PropertyType::unknown:
      reader_.require(false, ReasonCode::malformed_packet, "unknown property");
      break;
    case PropertyType::flag:
      property.number = reader_.u8();
      break;
    case PropertyType::u16:
      property.number = reader_.u16();
      break;
    case PropertyType::u32:
      property.number = reader_.u32();
      break;
    case PropertyType::variable:
      property.number = reader_.variable_integer();
      break;
    case PropertyType::pair:
      property.name = reader_.binary();
      [[fallthrough]];
    case PropertyType::string:
    case PropertyType::binary:
      property.value = reader_.binary();
  }
  property.encoded = start.substr(0, start.size() - reader_.rest().size());
  return reader_.ok();
}

std::string_view read_properties(PacketReader& reader, Version version, PacketType type) {
  if (version != Version::v5) return {};
  const std::uint32_t size = reader.variable_integer();
  reader.require(size <= metadata_bytes_limit, ReasonCode::packet_too_large,
                 "the properties exceed 127 KiB");
  const std::string_view encoded = reader.raw(size);
  check_property_list(reader, encoded, type);
  return encoded;
}

bool is_forwardable(std::string_view encoded) {
  PropertyReader list(encoded);
  for (Property property; list.next(property);)
    if (!is_forwarded(property.id)) return false;
  PacketReader errors("");
  check_property_list(errors, encoded, PacketType::publish);
  return errors.ok() && encoded.size() <= metadata_bytes_limit;
}

void append_property(std::string& list, const Property& property) {
  amqp::WireWriter<std::string> writer(list);
  writer.u8(std::to_underlying(property.id));
  switch (rule_of(property.id).type) {
    case PropertyType::flag:
      return writer.u8(static_cast<std::uint8_t>(property.number));
    case PropertyType::u16:
      return writer.u16(static_cast<std::uint16_t>(property.number));
    case PropertyType::u32:
      return writer.u32(property.number);
    case PropertyType::variable:
      return write_variable_integer(writer, property.number);
    case PropertyType::pair:
      write_string(writer, property.name);
      [[fallthrough]];
    default:
      write_string(writer, property.value);
  }
}

}  // namespace warren::mqtt
