// Destinations in RabbitMQ's syntax. Pure: any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "broker/protocols/stomp/codec/frame.h"

namespace warren::stomp {

inline constexpr std::string_view temp_queue_prefix = "/temp-queue/";
inline constexpr std::string_view subscription_queue_prefix = "stomp-subscription-";

struct Destination {
  enum class Kind : std::uint8_t {
    queue,           // /queue/Q, or only Q: declared on first use
    existing_queue,  // /amq/queue/Q and /reply-queue/Q
    topic,           // /topic/KEY
    exchange         // /exchange/X and /exchange/X/KEY
  };
  Kind kind = Kind::queue;
  // Both are UTF-8 of at most 255 bytes. A queue has no exchange, and its name is the key.
  std::string exchange, key;

  bool is_queue() const { return kind == Kind::queue || kind == Kind::existing_queue; }
  bool operator==(const Destination&) const = default;
};

// Parses the frame's destination header into `out`, whose memory is reused.
Checked<void> read_destination(const Head& head, std::string_view topic_exchange, Destination& out);

// Appends the destination of a MESSAGE frame.
void append_destination(std::string& out, std::string_view exchange, std::string_view key);
// Appends a reply-to property in a form that SEND accepts as its destination.
void append_reply_destination(std::string& out, std::string_view reply_to);

// The name is RabbitMQ's, so that a client finds its queue after a migration.
// REQUIRES: both arguments have at most 65,535 bytes.
Checked<std::string> durable_queue_name(std::string_view key, std::string_view subscription_id);

}  // namespace warren::stomp
