// Closes the connections that hold the most memory, when the node would otherwise be killed. Runs
// on the reactor of the clients.
#pragma once

#include <cstdint>

namespace warren::service {

class ReactorContext;

struct Eviction {
  std::uint64_t bytes = 0;        // to be freed
  std::uint64_t least_bytes = 0;  // a connection that holds less stays open
  bool counts_sockets = false;    // the kernel's buffers count against the node's memory
};

void evict_largest_clients(const ReactorContext& context, const Eviction& eviction);

}  // namespace warren::service
