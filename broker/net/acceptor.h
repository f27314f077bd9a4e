// Acceptor: one listening socket, TCP or Unix. Owned by a Listener; opened on any thread, and then
// used on the reactor that it was opened for.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "broker/base/result.h"
#include "broker/net/endpoint.h"
#include "broker/net/stream.h"

namespace warren::net {

class Acceptor {
 public:
  // Replaces a Unix socket that a dead process has left behind. The error names the address.
  static Result<Acceptor> open(boost::asio::io_context& io, const Endpoint& endpoint, int backlog);
  // Opens the same port on [::1], with the same TLS context. Empty if that is not available.
  std::optional<Acceptor> open_ipv6_loopback(boost::asio::io_context& io) const;

  using Accepted = std::expected<Stream, boost::system::error_code>;
  // The new stream belongs to `io`. Only one call may be pending.
  void accept(boost::asio::io_context& io, std::function<void(Accepted)> done);
  // False if the endpoint is for its owner only and the peer is another user.
  bool permits(const ConnectionInfo& info) const { return !owner_only_ || info.peer_is_owner; }

  std::uint16_t port() const { return port_; }  // 0 for a Unix socket
  const std::shared_ptr<tls::ServerContext>& tls_context() const { return tls_; }
  bool is_open() const;
  // Also removes the path of a Unix socket.
  void close();

 private:
  using Tcp = boost::asio::ip::tcp::acceptor;
  using Local = boost::asio::local::stream_protocol::acceptor;

  Acceptor(Tcp acceptor, std::uint16_t port, std::shared_ptr<tls::ServerContext> tls)
      : acceptor_(std::move(acceptor)), port_(port), tls_(std::move(tls)) {}
  Acceptor(Local acceptor, const Endpoint& endpoint)
      : acceptor_(std::move(acceptor)), path_(endpoint.address), owner_only_(endpoint.owner_only) {}

  std::variant<Tcp, Local> acceptor_;
  std::string path_;  // empty for TCP
  std::uint16_t port_ = 0;
  bool owner_only_ = false;
  std::shared_ptr<tls::ServerContext> tls_;
};

}  // namespace warren::net
