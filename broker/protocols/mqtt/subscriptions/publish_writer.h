// PublishWriter: writes stored messages as PUBLISH packets, with topic aliases and within the
// client's Maximum Packet Size. Owned by Subscriptions; lives on the connection's reactor.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/protocols/mqtt/codec/delivery_converter.h"
#include "broker/protocols/mqtt/connection_context.h"

namespace warren::mqtt {

// Valid until the next PublishWriter::prepare().
struct OutboundMessage {
  const queue::Content& content;
  Publish publish;
  std::uint64_t payload_bytes = 0;
  bool has_exact_topic = false;  // otherwise the topic was derived from the routing key
  bool is_own = false;           // this client has published it
  bool has_parts = false;
  bool is_payload_converted = false;
  std::optional<std::string_view> value_properties;  // as in ConvertedDelivery
};

class PublishWriter {
 public:
  explicit PublishWriter(ConnectionContext& context) : context_(context) {}

  // The result has the publisher's QoS and retain flag.
  OutboundMessage prepare(const queue::Content& content, std::string_view properties,
                          std::span<const queue::BodyPart> parts);
  bool fits(const OutboundMessage& message) const;
  // Call it for each message that is discarded because it does not fit (MQTT 5 §3.1.2.11.4).
  void report_too_large(const OutboundMessage& message);
  // REQUIRES: it fits, and the output has room.
  void write(OutboundMessage& message);
  // Frees the buffers.
  void rest();

 private:
  void apply_alias(OutboundMessage& message);

  ConnectionContext& context_;
  DeliveryConverter converter_;
  std::string derived_topic_;
  std::vector<std::string> aliases_;  // the topic of alias 1 comes first
  std::uint64_t too_large_count_ = 0;
};

}  // namespace warren::mqtt
