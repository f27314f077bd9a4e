// The events of one catalog command, as RabbitMQ's event exchange has them: the changes to
// definitions, and what follows from them for queues and shovels. Pure: any thread.
#pragma once

#include <boost/json/object.hpp>
#include <cstddef>
#include <vector>

#include "broker/catalog/snapshot.h"

namespace warren {

struct CommandEvents {
  // Of one kind. Deleting a vhost or changing a policy may affect any number of objects.
  static constexpr std::size_t most_of_a_kind = 10'000;

  std::vector<boost::json::object> events;  // as from http::definition_events()
  std::size_t omitted = 0;
};

CommandEvents command_events(const catalog::Snapshot& before, const catalog::Snapshot& after);

}  // namespace warren
