// Refuses a container that was set up for one of Kafka's images, if Warren would ignore its
// listeners or its volume. docs/install/containers.md#replace-kafkas-image. Reads directories and
// changes none. Any thread.
#pragma once

#include <string>
#include <vector>

#include "broker/config/entry.h"
#include "broker/config/image/volumes.h"
#include "broker/config/settings.h"

namespace warren::config {

// Returns the reasons why the node must not start. REQUIRES: load has filled in the listeners.
std::vector<std::string> check_kafka_service(const Settings& settings,
                                             const Environment& environment,
                                             const Volumes& volumes);

}  // namespace warren::config
