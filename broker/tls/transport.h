// Transport: a socket that is encrypted once a handshake (handshake.h) has given it a Session.
// Until then every operation is the socket's own. It is an Asio stream, with at most one pending
// operation in each direction, during which it must not move. Lives on its socket's executor.
#pragma once

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/compose.hpp>
#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/post.hpp>
#include <cstddef>
#include <memory>
#include <span>
#include <string_view>
#include <utility>

#include "broker/tls/session.h"

namespace warren::tls {

class Transport {
 public:
  using Socket = boost::asio::generic::stream_protocol::socket;
  using ErrorCode = boost::system::error_code;
  using executor_type = Socket::executor_type;

  explicit Transport(Socket socket) : socket_(std::move(socket)) {}

  executor_type get_executor() { return socket_.get_executor(); }
  Socket& socket() { return socket_; }
  bool is_open() const { return socket_.is_open(); }
  const Session* session() const { return session_.get(); }
  void set_session(std::shared_ptr<Session> session) { session_ = std::move(session); }
  // Whether the handshake waits for the pool, rather than for the peer.
  bool is_computing() const { return is_computing_; }
  void set_computing(bool computing) { is_computing_ = computing; }

  // Without a session these block, unless the socket is non-blocking.
  std::size_t try_read(boost::asio::mutable_buffer room, ErrorCode& error) {
    if (!session_) return socket_.read_some(room, error);
    return session_->read({static_cast<char*>(room.data()), room.size()}, error);
  }
  template <typename Buffers>
  std::size_t try_write(const Buffers& buffers, ErrorCode& error) {
    if (!session_) return socket_.write_some(buffers, error);
    std::array<std::string_view, max_pieces> pieces;
    std::size_t used = 0;
    const auto end = boost::asio::buffer_sequence_end(buffers);
    for (auto at = boost::asio::buffer_sequence_begin(buffers); at != end && used < max_pieces;
         ++at)
      if (const boost::asio::const_buffer buffer = *at; buffer.size() > 0)
        pieces[used++] = {static_cast<const char*>(buffer.data()), buffer.size()};
    return session_->write({pieces.data(), used}, error);
  }

  // Reads into the first buffer only.
  template <typename Buffers, typename Token>
  auto async_read_some(const Buffers& buffers, Token&& token) {
    const boost::asio::mutable_buffer room = *boost::asio::buffer_sequence_begin(buffers);
    if (!session_) return socket_.async_read_some(room, std::forward<Token>(token));
    interrupted_ = false;
    const auto attempt = [this, room](ErrorCode& error) {
      if (interrupted_) error = boost::asio::error::operation_aborted;
      return interrupted_ ? 0 : try_read(room, error);
    };
    return retry(Socket::wait_read, attempt, std::forward<Token>(token));
  }
  template <typename Buffers, typename Token>
  auto async_write_some(const Buffers& buffers, Token&& token) {
    if (!session_) return socket_.async_write_some(buffers, std::forward<Token>(token));
    auto attempt = [this, buffers](ErrorCode& error) { return try_write(buffers, error); };
    return retry(Socket::wait_write, std::move(attempt), std::forward<Token>(token));
  }
  template <typename Token>
  auto async_wait(Socket::wait_type direction, Token&& token) {
    const auto begin = [this, direction](auto handler) {
      if (!session_ || direction != Socket::wait_read || session_->needs_input())
        return socket_.async_wait(direction, std::move(handler));
      boost::asio::post(get_executor(), [handler = std::move(handler)]() mutable {
        std::move(handler)(ErrorCode());
      });
    };
    return boost::asio::async_initiate<Token, void(ErrorCode)>(begin, token);
  }

  void interrupt() {
    interrupted_ = true;
    ErrorCode ignored;
    socket_.cancel(ignored);
  }
  void shutdown_send() {
    if (session_) session_->shut_down();
    ErrorCode ignored;
    socket_.shutdown(Socket::shutdown_send, ignored);
  }
  // The session must not outlive the descriptor, whose number may be reused.
  void close() {
    if (session_) std::exchange(session_, nullptr)->shut_down();
    ErrorCode ignored;
    socket_.close(ignored);
  }

 private:
  static constexpr std::size_t max_pieces = 64;  // as in Asio

  // Repeats an attempt until it does not block.
  template <typename Attempt>
  struct Retry {
    template <typename Self>
    void operator()(Self& self) {
      if (std::exchange(attempted, true)) return self.complete(error, count);
      if (blocks()) return socket.async_wait(direction, std::move(self));
      // A handler must not run inside the call that starts its operation.
      boost::asio::post(socket.get_executor(), std::move(self));
    }
    template <typename Self>
    void operator()(Self& self, ErrorCode waited) {
      if (waited) return self.complete(waited, 0);
      if (blocks()) return socket.async_wait(direction, std::move(self));
      self.complete(error, count);
    }
    bool blocks() {
      count = attempt(error);
      return error == boost::asio::error::would_block;
    }

    Socket& socket;
    Socket::wait_type direction;
    Attempt attempt;
    ErrorCode error{};
    std::size_t count = 0;
    bool attempted = false;
  };

  template <typename Attempt, typename Token>
  auto retry(Socket::wait_type direction, Attempt attempt, Token&& token) {
    return boost::asio::async_compose<Token, void(ErrorCode, std::size_t)>(
        Retry<Attempt>{socket_, direction, std::move(attempt)}, token, socket_);
  }

  Socket socket_;
  std::shared_ptr<Session> session_;
  bool interrupted_ = false, is_computing_ = false;
};

}  // namespace warren::tls
