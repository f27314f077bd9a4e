#include "broker/net/stream.h"

#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <cstring>

#include "broker/base/check.h"
#include "broker/config/local_socket.h"
#include "broker/net/proxy_header.h"

namespace warren::net {

namespace {

namespace asio = boost::asio;
using boost::system::error_code;

// REQUIRES: the endpoint belongs to that protocol.
template <typename Protocol>
typename Protocol::endpoint endpoint_as(const Stream::Socket::endpoint_type& generic) {
  typename Protocol::endpoint endpoint;
  CHECK(generic.size() <= endpoint.capacity());
  std::memcpy(endpoint.data(), generic.data(), generic.size());
  endpoint.resize(generic.size());
  return endpoint;
}

// IPv4 clients of a dual-stack listener are shown with their IPv4 address.
asio::ip::address unmapped(const asio::ip::address& address) {
  if (address.is_v6() && address.to_v6().is_v4_mapped())
    return asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6());
  return address;
}

ConnectionInfo info_of(Stream::Socket& socket) {
  error_code error;
  const auto local = socket.local_endpoint(error);
  if (error) return {};
  const auto remote = socket.remote_endpoint(error);
  if (error) return {};
  if (local.protocol().family() == AF_UNIX)
    return {.host = endpoint_as<asio::local::stream_protocol>(local).path(),
            .peer_host = "localhost",
            .loopback = true,
            .peer_is_owner = config::LocalSocket::is_trusted(socket.native_handle())};
  const auto own = endpoint_as<asio::ip::tcp>(local);
  const auto peer = endpoint_as<asio::ip::tcp>(remote);
  return {.host = unmapped(own.address()).to_string(),
          .peer_host = unmapped(peer.address()).to_string(),
          .port = own.port(),
          .peer_port = peer.port(),
          .loopback = unmapped(peer.address()).is_loopback(),
          .listener_port = own.port()};
}

std::optional<std::size_t> kernel_queue_bytes(Stream::Socket& socket, unsigned long request) {
  int bytes = 0;
  if (::ioctl(socket.native_handle(), request, &bytes) != 0) return std::nullopt;
  return static_cast<std::size_t>(bytes);
}

}  // namespace

Stream::Stream(Socket socket) : Stream(std::move(socket), {}) {
  info_ = info_of(transport_.socket());
}

Stream::Stream(Socket socket, ConnectionInfo info)
    : transport_(std::move(socket)), info_(std::move(info)) {
  error_code error;
  transport_.socket().set_option(asio::ip::tcp::no_delay(true), error);  // fails on a Unix socket
  transport_.socket().non_blocking(true, error);
  if (error) close();
}

void Stream::enable_keep_alive() {
  error_code ignored;
  transport_.socket().set_option(asio::socket_base::keep_alive(true), ignored);
}

std::size_t Stream::try_peek(std::span<char> room, error_code& error) {
  return transport_.socket().receive(asio::buffer(room.data(), room.size()), Socket::message_peek,
                                     error);
}

// A client is on this machine only if the proxy is too.
void Stream::use_addresses(const ProxyHeader& header) {
  error_code no_address;
  info_.loopback =
      info_.loopback && asio::ip::make_address(header.source, no_address).is_loopback();
  if (header.source.empty()) return;
  info_.peer_host = header.source;
  info_.peer_port = header.source_port;
  info_.host = header.destination;
  info_.port = header.destination_port;
}

void Stream::accept_tls(const std::shared_ptr<tls::ServerContext>& context,
                        tls::HandshakeDone done) {
  auto record = [this, done = std::move(done)](const tls::HandshakeResult& result) {
    if (result) info_.tls = *result;
    done(result);
  };
  tls::async_accept(transport_, context, std::move(record));
}

void Stream::interrupt() {
  transport_.interrupt();
}

std::size_t Stream::try_read(std::span<char> room, error_code& error) {
  return transport_.try_read(asio::buffer(room.data(), room.size()), error);
}

std::size_t Stream::try_write(std::span<const asio::const_buffer> buffers, error_code& error) {
  return transport_.try_write(buffers, error);
}

bool Stream::peer_has_closed() {
  pollfd request{transport_.socket().native_handle(), POLLRDHUP, 0};
  return is_open() && ::poll(&request, 1, 0) > 0;
}

// A peer that has given up may have sent more before it closed. The request then counts from the
// last data that it was sent, or else from the start of the connection.
Milliseconds Stream::request_age() {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::getsockopt(transport_.socket().native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size) != 0)
    return Milliseconds(0);
  return Milliseconds(
      std::max(info.tcpi_last_data_recv, peer_has_closed() ? info.tcpi_last_data_sent : 0));
}

std::optional<std::size_t> Stream::unread_bytes() {
  return kernel_queue_bytes(transport_.socket(), FIONREAD);
}

bool Stream::lacks_input(std::size_t bytes) {
  constexpr std::size_t max_decrypted_bytes = 32u << 10;  // that a session has read ahead
  const tls::Session* session = transport_.session();
  const std::size_t buffered =
      session != nullptr && !session->needs_input() ? max_decrypted_bytes : 0;
  return !transport_.is_computing() && buffered + unread_bytes().value_or(bytes) < bytes;
}

std::optional<std::size_t> Stream::unacknowledged_bytes() {
  const std::optional<std::size_t> queued = kernel_queue_bytes(transport_.socket(), SIOCOUTQ);
  const tls::Session* session = transport_.session();
  return queued && session != nullptr ? session->undelivered_bytes(*queued) : queued;
}

// The kernel counts its own overhead in the send buffer, so a quarter of the free space is
// deducted.
std::size_t Stream::limit_unsent_bytes(int limit) {
  const int descriptor = transport_.socket().native_handle();
  int buffer = 0;
  socklen_t length = sizeof buffer;
  if (::getsockopt(descriptor, SOL_SOCKET, SO_SNDBUF, &buffer, &length) != 0) return 0;
  const auto size = static_cast<std::size_t>(buffer);
  const std::size_t room = (size - std::min(size, unacknowledged_bytes().value_or(0))) / 4 * 3;
  int unsent = 0;
  if (::setsockopt(descriptor, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &limit, sizeof limit) != 0 ||
      ::ioctl(descriptor, SIOCOUTQNSD, &unsent) != 0)
    return room;  // a Unix socket
  return std::min(room, static_cast<std::size_t>(std::max(limit - unsent, 0)));
}

void Stream::shutdown_send() {
  transport_.shutdown_send();
}

void Stream::reset_on_close() {
  boost::system::error_code ignored;
  transport_.socket().set_option(Socket::linger(true, 0), ignored);
}

void Stream::close() {
  transport_.close();
}

}  // namespace warren::net
