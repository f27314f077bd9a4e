// Parses the header with which a load balancer reports its client's address. Pure: any thread.
// Source: HAProxy's "The PROXY protocol", versions 1 and 2.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

namespace warren::net {

inline constexpr std::size_t max_proxy_header_bytes = 4096;

struct ProxyHeader {
  std::size_t size = 0;
  // Both are empty if the proxy reports no TCP client, as in its health checks.
  std::string source, destination;
  std::uint16_t source_port = 0, destination_port = 0;
  bool operator==(const ProxyHeader&) const = default;
};

// Parses the header at the start of `bytes`. Empty if it is incomplete.
using ParsedProxyHeader = std::expected<std::optional<ProxyHeader>, std::string>;
ParsedProxyHeader parse_proxy_header(std::string_view bytes);

}  // namespace warren::net
