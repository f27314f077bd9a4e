// From a node's settings to what each of its parts is given. Any thread.
#pragma once

#include <cstddef>

#include "broker/config/settings.h"
#include "broker/protocols/amqp091/settings.h"
#include "broker/service/backend.h"

namespace warren {

// A small machine or container has less memory than the default allows. Limits that are given as
// parts of the memory become octets.
config::Settings with_memory_limit(config::Settings settings);

std::size_t reactor_count(const config::Settings& settings);
cluster::MemberConfig member_config(const config::Settings& settings, DiskId disk);
cluster::LaneConfig lane_config(const config::Settings& settings);
amqp091::Settings front_end_settings(const config::Settings& settings);

}  // namespace warren
