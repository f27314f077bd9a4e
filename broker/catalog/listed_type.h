// The type under which a queue is listed. Pure: any thread.
#pragma once

#include <string_view>

namespace warren::catalog {

// A node of release 0.5.0 accepts transient quorum queues, which are not replicated.
constexpr std::string_view listed_type(std::string_view declared_type, bool durable) {
  return durable ? declared_type : "classic";
}

}  // namespace warren::catalog
