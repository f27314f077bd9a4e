// Acceptor: one address that clients are accepted on: a host and port, or the path of a Unix
// socket, which is removed when it closes. Owned by the ListenerGroup, on its reactor.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <cstdint>
#include <functional>
#include <string>
#include <variant>

#include "broker/base/result.h"
#include "broker/protocols/amqp091/settings.h"
#include "broker/protocols/amqp091/socket.h"

namespace warren::amqp091 {

class Acceptor {
 public:
  // Error: it cannot be listened on. A path that a dead process left behind is taken over.
  static Result<Acceptor> open(boost::asio::io_context& io, const Endpoint& endpoint, int backlog);

  // The socket that comes next belongs to `io`. One at a time.
  using Accepted = std::function<void(boost::system::error_code, Socket)>;
  void accept(boost::asio::io_context& io, Accepted done);
  bool is_open() const;
  void close();
  std::uint16_t port() const { return port_; }  // 0: of a Unix socket

 private:
  using Tcp = boost::asio::ip::tcp::acceptor;
  using Local = boost::asio::local::stream_protocol::acceptor;

  Acceptor(std::variant<Tcp, Local> acceptor, std::string path, std::uint16_t port)
      : acceptor_(std::move(acceptor)), path_(std::move(path)), port_(port) {}
  static boost::system::error_code listen(Tcp& acceptor, const Endpoint& endpoint, int backlog);
  static boost::system::error_code listen(Local& acceptor, const std::string& path, int backlog);

  std::variant<Tcp, Local> acceptor_;
  std::string path_;  // empty: TCP
  std::uint16_t port_ = 0;
};

}  // namespace warren::amqp091
