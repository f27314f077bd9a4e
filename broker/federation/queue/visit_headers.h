// VisitHeaders: records in a message's headers that it has come from an upstream queue, as
// RabbitMQ's queue links do. Pure: any thread, one at a time.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

#include "broker/amqp_codec/properties.h"

namespace warren::federation {

// How the upstream delivered a message.
struct Arrival {
  std::string_view exchange, routing_key;
  bool redelivered = false;
};

class VisitHeaders {
 public:
  // `uri` has no login. `max_bytes` is the size of the largest properties that can be published.
  VisitHeaders(std::string uri, std::string queue, std::size_t max_bytes);

  // Puts the upstream queue first in x-received-from, with the number of its visits. On the first
  // hop it adds x-original-exchange and x-original-routing-key. CC becomes x-original-cc, so that
  // the message reaches only the federated queue. An x-received-from that is not an array moves to
  // x-invalid-headers. If the result could not be published, CC is removed and nothing is added.
  // REQUIRES: `properties` are valid and in wire format.
  void apply(std::string& properties, const Arrival& arrival);

 private:
  amqp::FieldTable visit(bool redelivered, std::int64_t count) const;
  void write_first_visit(std::string_view properties, const amqp::PropertyScan& scan,
                         const Arrival& arrival);
  std::string with_visit(std::string_view properties, const amqp::FieldTable& headers,
                         const Arrival& arrival) const;

  const std::string uri_, queue_;
  const std::size_t max_bytes_;
  std::array<std::string, 2> first_visits_;  // the encoded header, by Arrival::redelivered
  std::string added_, edited_;               // members so that their buffers are reused
};

}  // namespace warren::federation
