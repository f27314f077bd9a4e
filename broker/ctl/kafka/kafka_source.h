// Reads the command line of `warrenctl move_from kafka://`.
#pragma once

#include <chrono>

#include "broker/ctl/options.h"
#include "broker/migration/kafka/kafka_plan.h"

namespace warren::ctl {

// The plan has no callbacks yet. An error is a text for exit_usage, and never has the password.
shovel::Outcome<migration::KafkaPlan> kafka_plan_of(const Options& options,
                                                    migration::Api destination,
                                                    std::chrono::seconds grace);

}  // namespace warren::ctl
