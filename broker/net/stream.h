// Stream: the byte stream of one accepted connection, over TCP, TLS or a Unix socket. It has no
// buffers and no timeouts. It never exposes the descriptor, so no protocol can bypass TLS.
// Owned by its connection; used on the reactor that the socket belongs to.
#pragma once

#include <boost/asio/buffer.hpp>
#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/system/error_code.hpp>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <utility>

#include "broker/base/clock.h"
#include "broker/net/connection_info.h"
#include "broker/tls/handshake.h"
#include "broker/tls/transport.h"

namespace warren::net {

struct ProxyHeader;

class Stream {
 public:
  using Socket = boost::asio::generic::stream_protocol::socket;
  enum class Direction : bool { read, write };

  // REQUIRES: the socket is connected.
  explicit Stream(Socket socket);
  // For a socket whose addresses say nothing.
  Stream(Socket socket, ConnectionInfo info);

  const ConnectionInfo& info() const { return info_; }
  boost::asio::any_io_executor executor() { return transport_.get_executor(); }
  void enable_keep_alive();

  // For PendingConnection, in this order. The stream must not move during the handshake.
  std::size_t try_peek(std::span<char> room, boost::system::error_code& error);
  void use_addresses(const ProxyHeader& header);
  void accept_tls(const std::shared_ptr<tls::ServerContext>& context, tls::HandshakeDone done);
  void set_info(ConnectionInfo info) { info_ = std::move(info); }

  // At most one operation may be pending in each direction. Reads and writes complete with
  // (error_code, bytes), and waits with (error_code). A wait may complete too early.
  template <typename Token>
  auto async_read_some(std::span<char> room, Token&& token) {
    return transport_.async_read_some(boost::asio::buffer(room.data(), room.size()),
                                      std::forward<Token>(token));
  }
  template <typename Buffers, typename Token>
  auto async_write_some(const Buffers& buffers, Token&& token) {
    return transport_.async_write_some(buffers, std::forward<Token>(token));
  }
  template <typename Token>
  auto async_wait(Direction direction, Token&& token) {
    return transport_.async_wait(
        direction == Direction::read ? Socket::wait_read : Socket::wait_write,
        std::forward<Token>(token));
  }
  // Completes a pending read or wait with operation_aborted, unless it already has a result. No
  // byte is lost, and the stream stays usable. REQUIRES: no async_write_some() is pending.
  void interrupt();

  // These never block: they fail with would_block instead. A write must begin with the bytes
  // that the previous one did not take.
  std::size_t try_read(std::span<char> room, boost::system::error_code& error);
  std::size_t try_write(std::span<const boost::asio::const_buffer> buffers,
                        boost::system::error_code& error);

  // Whether the peer has closed its side, even if unread bytes precede the end of the stream.
  bool peer_has_closed();
  // How long ago the peer's first request reached the kernel. An estimate, which is 0 without TCP.
  // REQUIRES: the request is read, but not answered.
  Milliseconds request_age();
  // Bytes that are queued below this class. They include any overhead of the transport, so they are
  // only good for detecting progress. Empty if the system does not report them.
  std::optional<std::size_t> unread_bytes();
  std::optional<std::size_t> unacknowledged_bytes();
  // Whether the peer has yet to send some of the next `bytes`. False if that is not certain, and
  // while a TLS handshake is being computed.
  bool lacks_input(std::size_t bytes);
  // Limits the unsent bytes in the kernel from now on. Returns an estimate of the bytes that a
  // write would take at once.
  std::size_t limit_unsent_bytes(int limit);

  void shutdown_send();
  // Makes close() reset the connection, so that the kernel frees its unsent bytes at once.
  void reset_on_close();
  // Pending and later operations fail.
  void close();
  bool is_open() const { return transport_.is_open(); }

 private:
  tls::Transport transport_;
  ConnectionInfo info_;
};

}  // namespace warren::net
