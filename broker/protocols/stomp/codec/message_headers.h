// Converts the headers of SEND and MESSAGE frames to and from raw AMQP 0-9-1 properties, in which
// messages are stored. Pure: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/protocols/stomp/codec/frame.h"

namespace warren::stomp {

// Replaces `out` with the properties. If `reply_queue` is not empty, it replaces the reply-to
// header.
Checked<void> write_properties(const Head& send, std::string_view reply_queue, std::string& out);

// Omits values that have no text form, and headers that only the broker may set.
// REQUIRES: the properties are valid.
void add_property_headers(HeadWriter& frame, std::string_view properties, std::string& scratch);

// Identifies one delivery in the headers message-id and ack.
struct DeliveryId {
  std::string_view consumer_tag, session;
  std::uint64_t delivery_tag = 0;
  bool operator==(const DeliveryId&) const = default;
};

void append_delivery_id(std::string& out, const DeliveryId& id);
std::optional<DeliveryId> parse_delivery_id(std::string_view text);

}  // namespace warren::stomp
