// LargeValue: writes the PUBLISH for an encoded AMQP 1.0 body that arrives in parts. Only the first
// bytes show whether it is a binary or text value, and its size, so the packet's head waits for
// them. Pure: any thread, one at a time.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/amqp_codec/output_buffer.h"
#include "broker/base/bytes.h"
#include "broker/protocols/mqtt/codec/packets.h"

namespace warren::mqtt {

class LargeValue {
 public:
  // `encoded` is the packet for a body that stays encoded, and must fit into `max_packet_bytes`.
  // All arguments are copied.
  LargeValue(Version version, const Publish& encoded, std::string_view value_properties,
             std::uint64_t body_bytes, std::uint32_t max_packet_bytes);

  // Call it for each piece of the body, in order.
  void write(const Bytes& piece, amqp::OutputBuffer& out);

 private:
  bool write_head(amqp::OutputBuffer& out);
  void write_payload(const Bytes& piece, amqp::OutputBuffer& out);

  const Version version_;
  Publish publish_;  // write_head() points its views at the copies below
  const std::string topic_, encoded_properties_, value_properties_;
  const std::vector<std::uint32_t> subscription_ids_;
  const std::uint32_t max_packet_bytes_;
  std::string start_;  // of the body
  std::uint64_t payload_left_;
  bool has_head_ = false;
};

}  // namespace warren::mqtt
