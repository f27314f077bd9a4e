// Limits: decides whether a queue at the destination would lose messages that the source's keeps.
// A listing does not always show which policy holds for a queue: a RabbitMQ may list it
// late, and the filling policy hides other operator policies. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/pattern.h"
#include "broker/shovel/json_fields.h"

namespace warren::shovel {

inline constexpr const char* filling_policy = "warren-filling";  // queue/filling.h

// The policies and operator policies of an export, as the API lists them.
json::array policies_of(const json::value& definitions);

enum class Broker : std::uint8_t { warren, rabbitmq };

class Limits {
 public:
  // The policies and operator policies of one vhost at the destination, and all of the source.
  Limits(const json::array& at_destination, const json::array& at_source,
         Broker destination = Broker::warren);

  // Of two rows of /api/queues: the property or limit that is at fault. Empty: none is.
  std::string_view stricter_by(const json::value& destination, const json::value& source) const;
  // It can be full, and then makes a dead letter of each message that it refuses.
  bool buries_refused(const json::value& destination) const;

 private:
  struct Policy {
    Pattern pattern;
    std::string applies_to;
    json::value definition;
  };
  // Of those of its own that may hold for the queue.
  std::vector<json::value> definitions_for(const json::value& queue) const;

  std::vector<Policy> own_;  // of the destination: the source has none with their limits
  bool is_filling_ = false;
  Broker destination_;
};

}  // namespace warren::shovel
