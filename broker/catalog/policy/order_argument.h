// The queue argument x-order-key. Releases below its feature level store it like any unknown
// argument, so it is checked apart from the others. Pure: any thread.
#pragma once

#include <string_view>

#include "broker/base/result.h"
#include "broker/catalog/commands/command.h"
#include "broker/catalog/definitions.h"
#include "broker/catalog/levels.h"

namespace warren::catalog {

inline constexpr std::string_view order_key_argument = "x-order-key";

// The argument's value. Empty if it is missing, or if check_order_key() would refuse it.
std::string_view order_key_of(const Arguments& arguments);

// Error: 406 for a value that names no key, for a stream or x-max-priority, and below the level.
Result<void> check_order_key(const DeclareQueue& command, Level level);
// Error: 406 if the values differ. Below the level they are not compared.
Result<void> check_same_order_key(const QueueInfo& current, const DeclareQueue& received,
                                  Level level);

}  // namespace warren::catalog
