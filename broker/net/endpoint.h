// Endpoint: an address to listen on. A plain value: any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

namespace warren::tls {
class ServerContext;
}

namespace warren::net {

struct Endpoint {
  std::string address;     // an IP address, or the absolute path of a Unix socket
  std::uint16_t port = 0;  // 0: any free port

  bool resolve = false;             // `address` may be a host name; its first address is used
  bool force_dual_stack = true;     // "::" accepts IPv4 too, whatever the system's default is
  bool also_ipv6_loopback = false;  // listen on [::1] too, if that is possible
  // A Unix socket that only this process's user and root may use. Its path may be relative.
  bool owner_only = false;
  std::shared_ptr<tls::ServerContext> tls;  // null: connections are not encrypted

  bool is_path() const { return owner_only || (!resolve && address.starts_with('/')); }
};

// For a listener that is configured by host name, as the HTTP listeners are.
inline Endpoint host_endpoint(const std::string& host, std::uint16_t port, bool also_ipv6_loopback,
                              std::shared_ptr<tls::ServerContext> tls = nullptr) {
  return {.address = host,
          .port = port,
          .resolve = true,
          .force_dual_stack = false,
          .also_ipv6_loopback = also_ipv6_loopback,
          .tls = std::move(tls)};
}

}  // namespace warren::net
