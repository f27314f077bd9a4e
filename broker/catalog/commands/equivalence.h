// Whether a declare agrees with the queue or exchange that has its name. The order of checks and
// the error texts are RabbitMQ's. Pure: any thread.
#pragma once

#include "broker/base/result.h"
#include "broker/catalog/commands/command.h"
#include "broker/catalog/definitions.h"
#include "broker/catalog/levels.h"

namespace warren::catalog {

// Errors: 405 for an exclusive queue that the declaring connection does not own, and 406.
Result<void> check_equivalent(const QueueInfo& current, const DeclareQueue& received, Level level);
// Error: 406.
Result<void> check_equivalent(const ExchangeInfo& current, const DeclareExchange& received);

}  // namespace warren::catalog
