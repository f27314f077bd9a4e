// Fingerprint: the parts of a message that its AMQP 0-9-1 and AMQP 1.0 views share. RabbitMQ gives
// a message no id, so a second delivery is recognised by them. Pure value.
#pragma once

#include <array>
#include <cstddef>
#include <utility>
#include <vector>

#include "broker/migration/addressing.h"

namespace warren::migration {

class Fingerprint {
 public:
  // REQUIRES: complete_amqp10_delivery() was applied to a delivery over AMQP 1.0.
  explicit Fingerprint(const Message& message);

  // The exchange, the routing key and the body are equal, and so are the ids and the simple
  // headers that both have.
  bool resembles(const Fingerprint& other) const;
  // So are all simple headers, and the other properties that both have.
  bool matches(const Fingerprint& other) const;

 private:
  std::size_t outline_ = 0, details_ = 0;
  std::array<std::size_t, 11> properties_{};                  // the two ids first; 0: absent
  std::vector<std::pair<std::size_t, std::size_t>> headers_;  // name and type, and value
};

}  // namespace warren::migration
