// Splits a byte stream into MQTT packets, and decodes them. A decoder checks the rules that do
// not depend on the connection's state, but accepts unknown reason codes. Like RabbitMQ, it ignores
// flags that have no meaning where they are set, because the firmware of many devices sets them.
// Only decoders that return a vector allocate. Pure: any thread. Source: MQTT 5.0 §2, §3.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/protocols/mqtt/codec/packets.h"

namespace warren::mqtt {

struct Packet {
  PacketType type = PacketType::connect;
  std::uint8_t flags = 0;
  std::uint8_t header_bytes = 0;  // of the fixed header
  std::uint32_t remaining_length = 0;
  std::string_view content;  // follows the fixed header; shorter than declared if incomplete

  std::size_t size() const { return std::size_t{header_bytes} + remaining_length; }
  bool is_complete() const { return content.size() == remaining_length; }
};

// Returns the first packet, which may be incomplete, or nothing until its fixed header has arrived.
// PINGREQ and PINGRESP need no further decoding. Errors: malformed_packet, packet_too_large.
Decoded<std::optional<Packet>> peek_packet(std::string_view unread, std::size_t max_packet_bytes);

// The functions below require a complete packet of the right type, unless they say otherwise.

// Tells in which version a CONNECT must be refused if it cannot be decoded. Errors:
// unsupported_protocol_version; malformed_packet if the protocol is not MQTT.
Decoded<Version> decode_version(const Packet& connect);
Decoded<Connect> decode_connect(const Packet& packet);
Decoded<Connack> decode_connack(const Packet& packet, Version version);

// Only a server may send subscription identifiers.
enum class SentBy : std::uint8_t { client, server };
// Whether enough of a PUBLISH has arrived for decode_publish(), which is at most 192 KiB.
bool has_publish_head(const Packet& packet, Version version);
// REQUIRES: has_publish_head(). If the packet is incomplete, so is the payload.
Decoded<Publish> decode_publish(const Packet& packet, Version version,
                                SentBy sender = SentBy::client);
Decoded<Ack> decode_ack(const Packet& packet, Version version);

Decoded<Subscribe> decode_subscribe(const Packet& packet, Version version);
Decoded<Unsubscribe> decode_unsubscribe(const Packet& packet, Version version);
Decoded<SubscriptionAck> decode_subscription_ack(const Packet& packet, Version version);
Decoded<Disconnect> decode_disconnect(const Packet& packet, Version version);

}  // namespace warren::mqtt
