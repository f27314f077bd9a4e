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
  bool no_local = false;
};

// `filter_set` is an encoded map, or empty. Unknown filters, and stream filters on a queue, are
// ignored and left out of `in_force`. Error: 406, a known filter is invalid. Ignoring that one
// would let the link consume messages that it has excluded. No-local is known only if
// `is_subscription`, which says that the link has a queue for its topic.
Result<SourceFilters> parse_source_filters(std::string_view filter_set, bool is_stream,
                                           bool is_subscription = false);
// The reverse, for the fields `filter` and `no_local`. Empty if there is no filter.
std::string encode_source_filters(std::string_view filter, bool no_local);

}  // namespace warren::amqp10
