// A move: the definitions and messages of one broker go to another while its clients work. It
// fills the queues, opens the destination, says when the clients are to turn over, and carries what
// still comes until they have. Either broker is Warren or RabbitMQ. docs/moving.md.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "broker/shovel/api.h"
#include "broker/shovel/crew.h"

namespace warren::shovel {

struct MovePlan {
  Uri from;  // without a vhost: all of them
  Uri to;    // its host, and its port if that is not the one that its API lists
  Api source, destination;
  std::uint16_t window = 1000;
  bool whole_ttl = false;
  bool waits = true;  // until the source has no clients
  std::function<void(const std::string&)> say, warn;
  std::function<bool(const Progress&)> report;  // false: stop
};

enum class Moved : std::uint8_t {
  all,
  in_part,  // it has warned of each definition and queue that stays behind
  stopped
};

// Blocks. After a fault or a stop the same plan goes on where this one was.
Outcome<Moved> move_house(MovePlan plan);

}  // namespace warren::shovel
