// Message: one that the source has delivered, on its way to the destination. A pure value.
#pragma once

#include <cstdint>
#include <string>

#include "broker/base/bytes.h"

namespace warren::shovel {

struct Message {
  std::uint64_t tag = 0;  // of its delivery
  bool redelivered = false;
  std::string exchange, routing_key;
  std::string properties;  // as on the wire; checked
  Bytes body;
  std::uint64_t offset = 0;  // in a stream, where a move has read it
};

}  // namespace warren::shovel
