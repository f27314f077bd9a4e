// HopLimit: the arguments of an x-federation-upstream exchange, which routes like a fanout but
// drops the messages that its downstream would drop. Pure value: any thread.
#pragma once

#include <cstdint>
#include <string>

namespace warren::routing {

inline constexpr char max_hops_argument[] = "x-max-hops";
inline constexpr char downstream_name_argument[] = "x-downstream-name";
inline constexpr char downstream_vhost_argument[] = "x-downstream-vhost";

struct HopLimit {
  std::int64_t max_hops = 1;
  std::string cluster, vhost;  // of the downstream; empty if its link did not name them
};

}  // namespace warren::routing
