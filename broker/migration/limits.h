// Limits: decides whether a destination queue would lose messages that the source queue keeps. A
// listing does not always show a queue's effective policy: RabbitMQ may list it late, and the
// filling policy hides other operator policies. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/pattern.h"
#include "broker/migration/addressing.h"

namespace warren::migration {

inline constexpr const char* filling_policy = "warren-filling";  // see queue/filling.h
json::object filling_policy_for(const std::string& pattern);

// Returns the policies and operator policies of an export, in the format of the API's listings.
json::array policies_of(const json::value& definitions);

enum class Broker : std::uint8_t { warren, rabbitmq };

class Limits {
 public:
  // Takes the policies and operator policies of one destination vhost, and all those of the source.
  Limits(const json::array& at_destination, const json::array& at_source,
         Broker destination = Broker::warren);

  // Compares two rows of /api/queues. Returns the property or limit in which the destination is
  // stricter, or an empty string.
  std::string_view stricter_by(const json::value& destination, const json::value& source) const;
  // Empty if the queue takes any number of messages, and keeps them.
  std::optional<Capacity> capacity_of(const json::value& destination) const;
  // Whether a stream may keep fewer records at the destination. RabbitMQ applies a retention only
  // to whole segments, so it keeps more than Warren does with the same settings.
  bool may_shorten(const json::value& destination, const json::value& source, Broker from) const;

 private:
  struct Policy {
    Pattern pattern;
    std::string applies_to;
    json::value definition;
  };
  // The definitions of the destination-only policies that may apply to the queue.
  std::vector<json::value> definitions_for(const json::value& queue) const;
  bool is_filling(const json::value& queue) const;

  std::vector<Policy> own_;  // destination policies without an equivalent at the source
  std::optional<Pattern> filling_;
  Broker destination_;
};

}  // namespace warren::migration
