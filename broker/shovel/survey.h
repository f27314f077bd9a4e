// Survey: a broker before a move touches it, as its HTTP API shows it. Its calls block.
#pragma once

#include <cstdint>
#include <string>

#include "broker/shovel/api.h"

namespace warren::shovel {

struct Survey {
  std::string cluster;  // its id, or else its name
  json::value overview, definitions;

  static Outcome<Survey> of(const Api& api);

  // Of the node that answered. 0: it names none.
  std::uint16_t amqp_port() const;
};

// Fails for a Warren that does not know placements: it would route each message by its bindings.
Outcome<bool> is_warren(const Api& destination);

}  // namespace warren::shovel
