#include "broker/amqp_client/basic_connection.h"

#include <boost/asio/connect.hpp>
#include <cstring>
#include <span>

namespace warren::amqp_client {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

BasicConnection::BasicConnection(const asio::any_io_executor& executor, ReadSizes sizes)
    : normal_read_bytes_(sizes.normal_bytes),
      transport_(Socket(executor)),
      heartbeat_timer_(executor) {
  input_.buffer.resize(sizes.initial_bytes);
}

void BasicConnection::open(const Uri& uri) {
  const auto resolver = std::make_shared<tcp::resolver>(transport_.get_executor());
  resolver->async_resolve(
      uri.host, std::to_string(uri.port_or_default()),
      [self = shared_from_this(), resolver, uri](error_code error, const Endpoints& endpoints) {
        if (error) return self->fail(error.message());
        self->open(uri, endpoints);
      });
}

void BasicConnection::open(const Uri& uri, const Endpoints& endpoints, tls::ComputeOn tls_place) {
  if (state_ == State::closed) return;
  writing_ = true;  // nothing may be sent before TLS is established
  const auto connected = [this, self = shared_from_this(), uri, tls_place](error_code error,
                                                                           const auto&) {
    if (!error) transport_.socket().set_option(tcp::no_delay(true), error);
    if (error) return fail(error.message());
    if (uri.tls) return begin_tls(uri, tls_place);
    begin_handshake(uri);
  };
  std::vector<Socket::endpoint_type> addresses;
  for (const auto& entry : endpoints)
    addresses.emplace_back(entry.endpoint());
  asio::async_connect(transport_.socket(), addresses, connected);
}

void BasicConnection::open(const Uri& uri, Socket socket) {
  if (state_ == State::closed) return;
  transport_.socket() = std::move(socket);
  begin_handshake(uri);
}

void BasicConnection::begin_tls(const Uri& uri, tls::ComputeOn place) {
  tls::async_connect(transport_, *uri.tls, uri.host, place,
                     [self = shared_from_this(), uri](const tls::HandshakeResult& result) {
                       if (!result) return self->fail(result.error().text);
                       self->begin_handshake(uri);
                     });
}

void BasicConnection::begin_handshake(const Uri& uri) {
  writing_ = false;
  write_greeting(uri);
  flush();
  read();
}

void BasicConnection::begin_close() {
  state_ = State::closing;
  write_close();
  flush();
}

void BasicConnection::close() {
  state_ = State::closed;
  input_.paused = true;
  transport_.close();
  heartbeat_timer_.cancel();
}

void BasicConnection::fail(const CloseReason& reason) {
  if (state_ == State::closed) return;
  close();
  on_closed(reason);
}

void BasicConnection::read() {
  const std::size_t normal = normal_read_bytes_;
  if (input_.filled == input_.buffer.size()) {
    input_.buffer.resize(2 * input_.filled);
  } else if (input_.buffer.size() > normal && input_.filled < normal) {
    input_.buffer.resize(normal);
    input_.buffer.shrink_to_fit();
  }
  auto received = [this, self = shared_from_this()](error_code error, std::size_t count) {
    if (error)
      return fail(error == asio::error::eof ? "the broker closed the connection unexpectedly"
                                            : error.message(),
                  error.message());
    input_.silent_intervals = 0;
    input_.filled += count;
    if (input_.filled == input_.buffer.size() && input_.filled < normal_read_bytes_)
      input_.buffer.resize(2 * input_.filled);
    handle_frames();
    if (state_ != State::closed) on_read();
  };
  transport_.async_read_some(asio::buffer(input_.buffer) + input_.filled, std::move(received));
}

// Starts the next read unless the owner pauses. Returns whether any frame was handled.
bool BasicConnection::handle_frames() {
  if (state_ == State::closed) return false;
  std::string_view unread(input_.buffer.data(), input_.filled);
  input_.paused = false;
  parse(unread);
  const bool has_handled = unread.size() < input_.filled;
  if (has_handled) std::memmove(input_.buffer.data(), unread.data(), unread.size());
  input_.filled = unread.size();
  flush();
  if (!input_.paused) read();
  return has_handled;
}

void BasicConnection::write() {
  if (state_ == State::closed) return;
  const std::size_t used = output_.gather(write_pieces_);
  for (std::size_t index = 0; index < used; ++index)
    write_buffers_[index] = asio::buffer(write_pieces_[index].data, write_pieces_[index].size);
  auto written = [this, self = shared_from_this()](error_code error, std::size_t count) {
    writing_ = false;
    if (error) return fail(error.message());
    output_.consume(count);
    if (state_ != State::closed) on_written(count);
    flush();
  };
  writing_ = true;
  transport_.async_write_some(std::span(write_buffers_.data(), used), std::move(written));
}

void BasicConnection::schedule_heartbeat(Heartbeats heartbeats) {
  heartbeat_timer_.expires_after(heartbeats.interval);
  heartbeat_timer_.async_wait([this, self = shared_from_this(), heartbeats](error_code cancelled) {
    if (cancelled || state_ == State::closed) return;
    // A paused connection does not read, so it cannot tell whether the broker is silent.
    const std::optional<int> limit = heartbeats.max_silent_intervals;
    if (limit && !input_.paused && ++input_.silent_intervals > *limit)
      return fail("missed heartbeats from the broker");
    write_heartbeat();
    flush();
    schedule_heartbeat(heartbeats);
  });
}

}  // namespace warren::amqp_client
