// This machine's name in its three forms, and whether it has IPv6. Any thread.
#pragma once

#include <string>

namespace warren::config {

// As it was set.
std::string host_name();
// Up to its first dot.
std::string short_host_name();
// With its domain, as `hostname -f` says it. May ask a name server.
std::string long_host_name();

bool has_ipv6();

}  // namespace warren::config
