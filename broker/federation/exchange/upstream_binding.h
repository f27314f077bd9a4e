// UpstreamBinding: a downstream binding without its destination, and the arguments with which a
// link repeats it at the upstream. Pure: any thread.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/amqp_codec/types.h"
#include "broker/federation/exchange/upstream_names.h"

namespace warren::federation {

// Two values are equal if the upstream would take them for the same binding.
struct UpstreamBinding {
  std::string routing_key;
  std::string arguments;  // encoded fields, sorted by name

  // `arguments` are encoded fields, as the catalog has them.
  static UpstreamBinding of(std::string_view routing_key, std::string_view arguments);

  // The arguments with this link first in `x-bound-from`. Returns nothing if the binding has made
  // all its hops, or has come from the upstream.
  std::optional<amqp::FieldTable> arguments_for(const UpstreamNames& names, Letter letter,
                                                std::uint32_t max_hops) const;

  auto operator<=>(const UpstreamBinding&) const = default;
};

}  // namespace warren::federation
