// The key by which a queue with x-order-key orders a message, and where the key is read from. Pure
// values. docs/internals/decisions/0042-order-by-key.md.
#pragma once

#include <cstdint>
#include <string_view>

#include "broker/base/ids.h"

namespace warren::queue {

// A hash of the key's value, or OrderKey() for a message without a key. Two values with the same
// hash are ordered together, which costs parallelism but never order.
using OrderKey = Strong<struct OrderKeyTag, std::uint64_t>;

// The values of x-order-key. The prefix is followed by the header's name.
inline constexpr std::string_view order_by_routing_key = "routing-key";
inline constexpr std::string_view order_by_group_id = "group-id";
inline constexpr std::string_view order_by_header_prefix = "header:";

}  // namespace warren::queue
