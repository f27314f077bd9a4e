// HopRecorder: the changes that an exchange link makes to each message. It encodes its item of
// `x-received-from` once, and splices those bytes into the raw properties. Pure: one thread.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "broker/amqp_codec/properties.h"
#include "broker/federation/exchange/upstream_names.h"
#include "broker/shovel/message.h"

namespace warren::federation {

class HopRecorder {
 public:
  enum class Verdict : std::uint8_t {
    forward,
    // Forward it too. Its `x-received-from` was not an array, and is now in `x-invalid-headers`.
    repaired,
    // The properties would no longer fit into a frame, so the message is unchanged.
    too_large,
  };

  // `uri` is the upstream's, without its login.
  HopRecorder(const UpstreamNames& names, const std::string& uri, const Upstream& settings);

  // False if the message has made all its hops, or has come from the downstream.
  bool may_forward(const shovel::Message& message) const;
  // Addresses the message to the downstream exchange, and records the hop.
  Verdict apply(shovel::Message& message);

 private:
  // Writes the edited properties to `buffer_`. `earlier` are the encoded items of earlier hops.
  void splice(std::string_view raw, const amqp::PropertyScan& scan, bool redelivered,
              std::string_view earlier);

  ExchangeSite downstream_;
  std::uint32_t max_hops_;
  bool trusts_user_id_;
  std::array<std::string, 2> items_;  // by `redelivered`
  std::string field_, buffer_;
};

}  // namespace warren::federation
