// Appends MQTT packets to an output buffer. Strings must be at most 65,535 bytes long, and packets
// at most largest_packet_bytes. PUBLISH and its acknowledgements need no temporary memory. Pure:
// any thread. Source: MQTT 5.0 §3.
#pragma once

#include <cstddef>
#include <cstdint>

#include "broker/amqp_codec/output_buffer.h"
#include "broker/protocols/mqtt/codec/packets.h"

namespace warren::mqtt {

void encode(amqp::OutputBuffer& out, const Connect& connect);
// A reason string may be any bytes: it is shortened and made valid. It is omitted if the packet
// would otherwise exceed `max_packet_bytes`.
void encode(amqp::OutputBuffer& out, Version version, const Connack& connack,
            std::size_t max_packet_bytes = largest_packet_bytes);
void encode(amqp::OutputBuffer& out, Version version, const Disconnect& disconnect,
            std::size_t max_packet_bytes = largest_packet_bytes);

// Copies the payload.
void encode(amqp::OutputBuffer& out, Version version, const Publish& publish);
// These two ignore `publish.payload`. The caller appends the payload after the head.
std::uint64_t publish_size(Version version, const Publish& publish, std::uint64_t payload_bytes);
void encode_publish_head(amqp::OutputBuffer& out, Version version, const Publish& publish,
                         std::uint64_t payload_bytes);
void encode(amqp::OutputBuffer& out, Version version, const Ack& ack);

void encode(amqp::OutputBuffer& out, Version version, const Subscribe& subscribe);
void encode(amqp::OutputBuffer& out, Version version, const Unsubscribe& unsubscribe);
void encode(amqp::OutputBuffer& out, Version version, const SubscriptionAck& ack);
void encode_pingresp(amqp::OutputBuffer& out);

}  // namespace warren::mqtt
