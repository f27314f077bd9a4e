// Handshake: the client's side of connection negotiation, from connection.start to
// connection.open-ok, with SASL PLAIN or EXTERNAL. Owned by a Connection. Pure: one thread.
// Source: AMQP 0-9-1 §2.2.4.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <utility>

#include "broker/amqp_client/uri.h"
#include "broker/amqp_codec/frame.h"

namespace warren::amqp_client {

inline constexpr ChannelNumber control_channel{0};
// The only channel of a connection with the default channel_max.
inline constexpr ChannelNumber data_channel{1};

class Handshake {
 public:
  struct Options {
    amqp::FieldTable client_properties;
    std::uint32_t frame_max = 131072;  // lowered to the broker's limit
    std::uint16_t heartbeat_timeout_s = 60;
    std::uint16_t channel_max = 1;  // lowered to the broker's limit
  };

  // Logs in with the account of `uri`, and opens its vhost or else "/".
  Handshake(Uri uri, Options options) : uri_(std::move(uri)), options_(std::move(options)) {}

  // Writes the response to the broker's next method, and applies the negotiated frame_max to
  // `writer`. Fails if the method is out of order. REQUIRES: !is_complete().
  std::expected<void, std::string> handle(const amqp::Method& method, amqp::FrameWriter& writer);
  bool is_complete() const { return expected_ == nullptr; }
  // As negotiated. REQUIRES: is_complete().
  std::uint16_t channel_max() const { return options_.channel_max; }

 private:
  Uri uri_;
  Options options_;
  const amqp::MethodInfo* expected_ = &amqp::ConnectionStart::info;
};

// The error for a reply other than the one that a request calls for.
std::string unexpected_method(const amqp::MethodInfo& expected, const amqp::Method& received);

}  // namespace warren::amqp_client
