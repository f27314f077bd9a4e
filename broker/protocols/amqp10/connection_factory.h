// The entry point of AMQP 1.0, which shares its port with AMQP 0-9-1. Any thread.
#pragma once

#include "broker/protocols/amqp10/settings.h"
#include "broker/protocols/common/handover.h"

namespace warren::amqp10 {

protocols::TakeOver connection_factory(const Settings& settings);

}  // namespace warren::amqp10
