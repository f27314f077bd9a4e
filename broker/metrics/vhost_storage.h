// The bytes that a vhost with a storage limit stores in the whole cluster. A plain value.
#pragma once

#include <cstdint>
#include <string>

namespace warren::metrics {

struct VhostStorage {
  std::string vhost;
  std::uint64_t stored_bytes = 0, limit_bytes = 0;
  bool is_full = false;       // its publishes are refused
  std::uint64_t refused = 0;  // publishes, by this node
};

}  // namespace warren::metrics
