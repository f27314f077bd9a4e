// Converts the filter set of a link's source into a subscription's filter and arguments. Pure: any
// thread. Source: AMQP 1.0 §3.5.8; AMQP Filter Expressions 1.0; RabbitMQ's stream filters.
#pragma once

#include <string>
#include <string_view>

#include "broker/amqp_codec/types.h"
#include "broker/base/result.h"

namespace warren::amqp10 {

struct SourceFilters {
  amqp::FieldTable arguments;  // for service::Subscription::arguments
  std::string filter;          // for service::Subscription::filter
  std::string in_force;        // the encoded filter set of the attach reply; empty: none
};

// `filter_set` is an encoded map, or empty. Unknown filters, and stream filters on a queue, are
// ignored and left out of `in_force`. Error: 406, a known filter is invalid. Ignoring that one
// would let the link consume messages that it has excluded.
Result<SourceFilters> parse_source_filters(std::string_view filter_set, bool is_stream);

}  // namespace warren::amqp10
