#include "broker/protocols/amqp091/acceptor.h"

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <boost/asio/ip/v6_only.hpp>
#include <cerrno>
#include <utility>

namespace warren::amqp091 {

namespace asio = boost::asio;

using boost::system::error_code;

namespace {

// Did a process that is gone leave its socket there? Whatever else has the name is left alone.
bool is_left_over(const asio::local::stream_protocol::endpoint& at) {
  struct stat found{};
  if (::lstat(at.path().c_str(), &found) != 0 || !S_ISSOCK(found.st_mode)) return false;
  const int probe = ::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (probe < 0) return false;
  const bool refused =
      ::connect(probe, at.data(), static_cast<socklen_t>(at.size())) != 0 && errno == ECONNREFUSED;
  ::close(probe);
  return refused;
}

}  // namespace

error_code Acceptor::listen(Tcp& acceptor, const Endpoint& endpoint, int backlog) {
  error_code error;
  const asio::ip::address address = asio::ip::make_address(endpoint.address, error);
  const asio::ip::tcp::endpoint at(address, endpoint.port);
  if (!error) acceptor.open(at.protocol(), error);
  if (!error) acceptor.set_option(asio::socket_base::reuse_address(true), error);
  if (!error && address.is_v6()) acceptor.set_option(asio::ip::v6_only(false), error);
  if (!error) acceptor.bind(at, error);
  if (!error) acceptor.listen(backlog, error);
  return error;
}

error_code Acceptor::listen(Local& acceptor, const std::string& path, int backlog) {
  error_code error;
  const asio::local::stream_protocol::endpoint at(path);
  acceptor.open(at.protocol(), error);
  if (!error) acceptor.bind(at, error);
  if (error == asio::error::address_in_use && is_left_over(at)) {
    ::unlink(path.c_str());
    acceptor.bind(at, error);
  }
  // As anybody here may connect by TCP: who may come in says the password, and the folder.
  if (!error) ::chmod(path.c_str(), 0666);
  if (!error) acceptor.listen(backlog, error);
  return error;
}

Result<Acceptor> Acceptor::open(asio::io_context& io, const Endpoint& endpoint, int backlog) {
  const auto refuse = [](const std::string& where, const error_code& error) {
    return fail(ReplyCode::resource_error,
                fmt::format("cannot listen on {}: {}", where, error.message()));
  };
  if (endpoint.is_path()) {
    Local acceptor(io);
    if (const error_code error = listen(acceptor, endpoint.address, backlog))
      return refuse(endpoint.address, error);
    return Acceptor(std::move(acceptor), endpoint.address, 0);
  }
  Tcp acceptor(io);
  if (const error_code error = listen(acceptor, endpoint, backlog))
    return refuse(fmt::format("{}:{}", endpoint.address, endpoint.port), error);
  const std::uint16_t port = acceptor.local_endpoint().port();
  return Acceptor(std::move(acceptor), {}, port);
}

void Acceptor::accept(asio::io_context& io, Accepted done) {
  std::visit(
      [&](auto& acceptor) {
        acceptor.async_accept(io, [done = std::move(done)](error_code error, auto socket) {
          done(error, Socket(std::move(socket)));
        });
      },
      acceptor_);
}

bool Acceptor::is_open() const {
  return std::visit([](const auto& acceptor) { return acceptor.is_open(); }, acceptor_);
}

void Acceptor::close() {
  const bool was_open = is_open();
  error_code ignored;
  std::visit([&](auto& acceptor) { acceptor.close(ignored); }, acceptor_);
  if (was_open && !path_.empty()) ::unlink(path_.c_str());
}

}  // namespace warren::amqp091
