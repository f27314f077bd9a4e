// This machine's name in its three forms, and whether it has IPv6. Any thread.
#pragma once

#include <string>
#include <string_view>

namespace warren::config {

// The name as gethostname() returns it.
std::string host_name();
// The name up to its first dot.
std::string short_host_name();
// The fully qualified name, as `hostname -f` prints it. May query a name server.
std::string long_host_name();

bool has_ipv6();

// Decides by the text alone, without a name lookup.
bool is_loopback_host(std::string_view host);

}  // namespace warren::config
