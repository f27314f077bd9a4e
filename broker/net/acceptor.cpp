#include "broker/net/acceptor.h"

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <boost/asio/ip/v6_only.hpp>
#include <cerrno>
#include <string_view>

#include "broker/config/local_socket.h"
#include "broker/runtime/ipv6_loopback.h"

namespace warren::net {

namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using UnixProtocol = asio::local::stream_protocol;

// True only for a socket that nobody listens on. Any other file at the path must be kept.
bool is_stale_socket(const UnixProtocol::endpoint& at) {
  struct stat found{};
  if (::lstat(at.path().c_str(), &found) != 0 || !S_ISSOCK(found.st_mode)) return false;
  const int probe = ::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (probe < 0) return false;
  const bool refused =
      ::connect(probe, at.data(), static_cast<socklen_t>(at.size())) != 0 && errno == ECONNREFUSED;
  ::close(probe);
  return refused;
}

error_code listen_on_path(UnixProtocol::acceptor& acceptor, const Endpoint& endpoint, int backlog) {
  error_code error;
  const UnixProtocol::endpoint at(endpoint.address);
  acceptor.open(at.protocol(), error);
  if (!error && endpoint.owner_only) config::LocalSocket::keep_private(acceptor.native_handle());
  if (!error) acceptor.bind(at, error);
  if (error == asio::error::address_in_use && is_stale_socket(at)) {
    ::unlink(endpoint.address.c_str());
    acceptor.bind(at, error);
  }
  // Any local user may connect, as with TCP. The login and the directory's mode restrict access.
  if (!error && !endpoint.owner_only) ::chmod(endpoint.address.c_str(), 0666);
  if (!error) acceptor.listen(backlog, error);
  return error;
}

error_code listen_on_port(tcp::acceptor& acceptor, const tcp::endpoint& at, bool force_dual_stack,
                          int backlog) {
  error_code error;
  acceptor.open(at.protocol(), error);
  if (!error) acceptor.set_option(asio::socket_base::reuse_address(true), error);
  if (!error && force_dual_stack && at.address().is_v6())
    acceptor.set_option(asio::ip::v6_only(false), error);
  if (!error) acceptor.bind(at, error);
  if (!error) acceptor.listen(backlog, error);
  return error;
}

tcp::endpoint tcp_endpoint(asio::io_context& io, const Endpoint& endpoint, error_code& error) {
  if (!endpoint.resolve) return {asio::ip::make_address(endpoint.address, error), endpoint.port};
  const auto found =
      tcp::resolver(io).resolve(endpoint.address, std::to_string(endpoint.port), error);
  if (!error && found.empty()) error = asio::error::host_not_found;
  return error ? tcp::endpoint() : found.begin()->endpoint();
}

std::unexpected<Error> open_error(std::string_view action, const Endpoint& endpoint,
                                  const error_code& error) {
  const std::string port = endpoint.is_path() ? "" : fmt::format(":{}", endpoint.port);
  return fail(ReplyCode::resource_error,
              fmt::format("cannot {} {}{}: {}", action, endpoint.address, port, error.message()));
}

}  // namespace

Result<Acceptor> Acceptor::open(asio::io_context& io, const Endpoint& endpoint, int backlog) {
  if (endpoint.is_path()) {
    Local acceptor(io);
    if (const error_code error = listen_on_path(acceptor, endpoint, backlog))
      return open_error("listen on", endpoint, error);
    return Acceptor(std::move(acceptor), endpoint);
  }
  error_code error;
  const tcp::endpoint at = tcp_endpoint(io, endpoint, error);
  if (error) return open_error(endpoint.resolve ? "resolve" : "listen on", endpoint, error);
  Tcp acceptor(io);
  error = listen_on_port(acceptor, at, endpoint.force_dual_stack, backlog);
  if (error) return open_error("listen on", endpoint, error);
  const std::uint16_t port = acceptor.local_endpoint(error).port();
  return Acceptor(std::move(acceptor), port, endpoint.tls);
}

std::optional<Acceptor> Acceptor::open_ipv6_loopback(asio::io_context& io) const {
  Tcp acceptor = runtime::listen_on_ipv6_loopback(io, port_);
  if (!acceptor.is_open()) return std::nullopt;
  return Acceptor(std::move(acceptor), port_, tls_);
}

void Acceptor::accept(asio::io_context& io, std::function<void(Accepted)> done) {
  std::visit(
      [&](auto& acceptor) {
        acceptor.async_accept(io,
                              [done = std::move(done)](error_code error, Stream::Socket socket) {
                                if (error) return done(std::unexpected(error));
                                done(Stream(std::move(socket)));
                              });
      },
      acceptor_);
}

bool Acceptor::is_open() const {
  return std::visit([](const auto& acceptor) { return acceptor.is_open(); }, acceptor_);
}

void Acceptor::close() {
  if (!is_open()) return;
  error_code ignored;
  std::visit([&](auto& acceptor) { acceptor.close(ignored); }, acceptor_);
  if (!path_.empty()) ::unlink(path_.c_str());
}

}  // namespace warren::net
