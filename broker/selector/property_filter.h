// Compiles an AMQP 1.0 property filter: a map from fields to the values that they must have. Pure:
// any thread. Source: AMQP Filter Expressions 1.0 §4.
#pragma once

#include <cstddef>

#include "broker/base/result.h"
#include "broker/selector/clause.h"
#include "broker/selector/program.h"

namespace warren::selector {

inline constexpr std::size_t property_filter_limit = 16;  // entries of the map, as in RabbitMQ

// Appends steps that leave one value on the stack. Error: 406.
Result<void> compile_property_filter(const Clause& clause, Program& program);

}  // namespace warren::selector
