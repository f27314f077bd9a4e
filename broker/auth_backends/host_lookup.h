// Looks up the addresses of a server by a deadline. getaddrinfo() has no timeout, so it runs on a
// thread that is left behind if the name server hangs. Concurrent callers share a lookup. It
// blocks; any thread of a WorkerPool.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "broker/auth_backends/worker_pool.h"

struct addrinfo;

namespace warren::auth_backends {

using HostAddresses = std::shared_ptr<const addrinfo>;  // the first of a list

// Error: 541.
Result<HostAddresses> look_up_host(const std::string& host, std::uint16_t port, Deadline deadline);

// As text, without the zones of IPv6 addresses.
std::vector<std::string> numeric_hosts_of(const HostAddresses& addresses);

}  // namespace warren::auth_backends
