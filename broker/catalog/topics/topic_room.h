// Decides whether a topic's new partitions can be created. The catalog asks when it applies a
// command, and a front end asks for a request that only validates. Pure: any thread.
#pragma once

#include <cstdint>

#include "broker/base/result.h"
#include "broker/catalog/topics/topic_directory.h"

namespace warren::catalog {

// `queues` is the number of queues in the vhost. Errors: as for CreateTopic and ExtendTopic.
Result<void> check_room(const Snapshot& catalog, const CreateTopic& command, std::uint64_t queues);
Result<void> check_room(const Snapshot& catalog, const Topic& topic, std::uint32_t partitions,
                        std::uint64_t queues);

}  // namespace warren::catalog
