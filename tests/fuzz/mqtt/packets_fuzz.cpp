// MQTT packets and messages. The input is used as a stream of packets of each version, and as the
// parts of a stored message that were never validated.
#include <cstddef>
#include <cstdint>

#include "broker/amqp10_codec/message_encoder.h"
#include "broker/amqp10_codec/sections.h"
#include "broker/base/check.h"
#include "broker/protocols/mqtt/codec/decode.h"
#include "broker/protocols/mqtt/codec/delivery_converter.h"
#include "broker/protocols/mqtt/codec/encode.h"
#include "broker/protocols/mqtt/codec/publish_converter.h"

using namespace warren;
using namespace warren::mqtt;

namespace {

std::string encoded(Version version, const auto& packet) {
  amqp::OutputBuffer out;
  encode(out, version, packet);
  return out.to_string();
}

std::string encoded(Version, const Connect& connect) {
  amqp::OutputBuffer out;
  encode(out, connect);
  return out.to_string();
}

// Returns an empty string if the packet is invalid, or has no decoder.
std::string encoded_again(const Packet& packet, Version version) {
  using enum PacketType;
  const auto again = [version](const auto& decoded) {
    return decoded ? encoded(version, *decoded) : std::string();
  };
  const PacketType type = packet.type;
  if (type == connect) return again(decode_connect(packet));
  if (type == connack) return again(decode_connack(packet, version));
  if (type == publish) return again(decode_publish(packet, version));
  if (type <= pubcomp) return again(decode_ack(packet, version));
  if (type == subscribe) return again(decode_subscribe(packet, version));
  if (type == unsubscribe) return again(decode_unsubscribe(packet, version));
  if (type == suback || type == unsuback) return again(decode_subscription_ack(packet, version));
  return type == disconnect ? again(decode_disconnect(packet, version)) : std::string();
}

void check_valid(std::string_view bytes, Version version) {
  const Packet packet = peek_packet(bytes, largest_packet_bytes).value().value();
  CHECK(packet.size() == bytes.size());
  CHECK(encoded_again(packet, version) == bytes);
}

// A message returns unchanged over MQTT, and is valid in both versions of AMQP.
void check_message(Publish sent) {
  PublishConverter inbound;
  DeliveryConverter outbound;
  const auto stored = inbound.convert(sent, {"exchange", "key", "client"});
  if (!stored) return;
  CHECK(amqp::fits_header_frame(stored->raw_properties));
  const std::string sections = amqp10::encode_message(
      {.properties = stored->raw_properties, .native = stored->native, .body = sent.payload});
  CHECK(amqp10::decode_sections(sections).has_value());
  const Publish received =
      outbound.convert({"key", stored->raw_properties, stored->native, sent.payload}, {}).publish;
  sent.packet_id = sent.topic_alias = 0;
  sent.duplicate = false;
  const std::string bytes = encoded(Version::v5, sent);
  CHECK(encoded(Version::v5, received) == bytes);
  CHECK(publish_size(Version::v5, sent, sent.payload.size()) == bytes.size());
}

void check_stream(std::string_view unread, Version version) {
  while (const auto packet = peek_packet(unread, largest_packet_bytes).value_or(std::nullopt)) {
    if (packet->type == PacketType::publish && has_publish_head(*packet, version))
      if (const auto publish = decode_publish(*packet, version)) check_message(*publish);
    if (!packet->is_complete()) return;
    if (const std::string bytes = encoded_again(*packet, version); !bytes.empty())
      check_valid(bytes, version);
    unread.remove_prefix(packet->size());
  }
}

void check_stored_bytes(std::string_view bytes) {
  DeliveryConverter converter;
  const std::string encoded_body = amqp::encode_properties({.type = "amqp-1.0"});
  for (const StoredMessage& foreign :
       {StoredMessage{"", bytes, "\x01", "body"}, StoredMessage{"", encoded_body, "\x01", bytes}}) {
    Publish publish = converter.convert(foreign, {.exchange = "x"}).publish;
    publish.topic = "topic";
    publish.packet_id = 1;
    check_valid(encoded(Version::v5, publish), Version::v5);
  }
  CHECK(!encoded(Version::v5, converter.convert({.native = bytes}, {}).publish).empty());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  for (const Version version : {Version::v3_1, Version::v3_1_1, Version::v5})
    check_stream(input, version);
  check_stored_bytes(input);
  return 0;
}
