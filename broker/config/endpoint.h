// Endpoint: a configured host and port. A plain value: any thread.
#pragma once

#include <cstdint>
#include <string>

namespace warren::config {

struct Endpoint {
  std::string host;
  std::uint16_t port = 0;
  bool also_ipv6_loopback = false;  // a listener takes [::1] too if it can; filled in by load
  bool operator==(const Endpoint&) const = default;
  // "host:port", with an IPv6 host in brackets.
  std::string text() const;
};

}  // namespace warren::config
