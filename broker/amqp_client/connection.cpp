#include "broker/amqp_client/connection.h"

#include <boost/asio/connect.hpp>
#include <cstring>
#include <span>

namespace warren::amqp_client {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

Connection::Connection(const asio::any_io_executor& executor, Options options)
    : options_(std::move(options)),
      transport_(Socket(executor)),
      heartbeat_timer_(executor),
      writer_(output_, options_.handshake.frame_max) {
  input_.buffer.resize(options_.initial_read_bytes);
}

void Connection::open(const Uri& uri) {
  const auto resolver = std::make_shared<tcp::resolver>(transport_.get_executor());
  resolver->async_resolve(
      uri.host, std::to_string(uri.port_or_default()),
      [self = shared_from_this(), resolver, uri](error_code error, const Endpoints& endpoints) {
        if (error) return self->fail(error.message());
        self->open(uri, endpoints);
      });
}

void Connection::open(const Uri& uri, const Endpoints& endpoints, tls::ComputeOn tls_place) {
  if (state_ == State::closed) return;
  writing_ = true;  // nothing may be sent before TLS is established
  handshake_.emplace(uri, options_.handshake);
  const auto connected = [this, self = shared_from_this(), uri, tls_place](error_code error,
                                                                           const auto&) {
    if (!error) transport_.socket().set_option(tcp::no_delay(true), error);
    if (error) return fail(error.message());
    if (uri.tls) return begin_tls(uri, tls_place);
    begin_handshake();
  };
  std::vector<Socket::endpoint_type> addresses;
  for (const auto& entry : endpoints)
    addresses.emplace_back(entry.endpoint());
  asio::async_connect(transport_.socket(), addresses, connected);
}

void Connection::open(const Uri& uri, Socket socket) {
  if (state_ == State::closed) return;
  handshake_.emplace(uri, options_.handshake);
  transport_.socket() = std::move(socket);
  begin_handshake();
}

void Connection::begin_tls(const Uri& uri, tls::ComputeOn place) {
  tls::async_connect(transport_, *uri.tls, uri.host, place,
                     [self = shared_from_this()](const tls::HandshakeResult& result) {
                       if (!result) return self->fail(result.error().text);
                       self->begin_handshake();
                     });
}

void Connection::begin_handshake() {
  writing_ = false;
  output_.append(amqp::protocol_header);
  flush();
  read();
}

void Connection::begin_close() {
  state_ = State::closing;
  writer_.method(control_channel, amqp::ConnectionClose{200, "done"});
  flush();
}

void Connection::close() {
  state_ = State::closed;
  input_.paused = true;
  transport_.close();
  heartbeat_timer_.cancel();
}

void Connection::fail(const std::string& summary, const std::string& cause) {
  if (state_ == State::closed) return;
  close();
  if (handlers_.on_closed) handlers_.on_closed({summary, cause});
}

void Connection::fail_to_parse(const Error& error) {
  fail("the server does not use AMQP 0-9-1: " + error.text, error.wire_text());
}

void Connection::read() {
  const std::size_t normal = options_.normal_read_bytes;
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
    if (input_.filled == input_.buffer.size() && input_.filled < options_.normal_read_bytes)
      input_.buffer.resize(2 * input_.filled);
    handle_frames();
    if (state_ != State::closed && handlers_.on_read) handlers_.on_read();
  };
  transport_.async_read_some(asio::buffer(input_.buffer) + input_.filled, std::move(received));
}

// Starts the next read unless the owner pauses. Returns whether any frame was handled.
bool Connection::handle_frames() {
  if (state_ == State::closed) return false;
  std::string_view unread(input_.buffer.data(), input_.filled);
  const amqp::FrameParser parser(options_.max_incoming_frame_bytes);
  input_.paused = false;
  for (;;) {
    const auto next = parser.next(unread);
    if (!next) {
      fail_to_parse(next.error());
      break;
    }
    if (!*next) break;
    const amqp::Frame& frame = **next;
    if (frame.channel == data_channel) [[likely]]
      handlers_.on_frame(frame);
    else if (frame.type == amqp::FrameType::method)
      handle_control_method(frame.payload);
    if (input_.paused) [[unlikely]] {
      // Keep this frame for resume().
      unread = {frame.payload.data() - amqp::frame_head_size, unread.data() + unread.size()};
      break;
    }
  }
  const bool has_handled = unread.size() < input_.filled;
  if (has_handled) std::memmove(input_.buffer.data(), unread.data(), unread.size());
  input_.filled = unread.size();
  flush();
  if (!input_.paused) read();
  return has_handled;
}

void Connection::handle_control_method(std::string_view payload) {
  const Result<amqp::Method> method = amqp::decode_method(payload);
  if (!method) return fail(method.error().text, method.error().wire_text());
  if (const auto* request = std::get_if<amqp::ConnectionClose>(&*method)) {
    writer_.method(control_channel, amqp::ConnectionCloseOk{});
    flush();
    fail(request->reply_text.empty() ? "closed by the broker" : request->reply_text);
  } else if (const auto* blocked = std::get_if<amqp::ConnectionBlocked>(&*method)) {
    blocked_reason_ = blocked->reason;
  } else if (std::holds_alternative<amqp::ConnectionUnblocked>(*method)) {
    blocked_reason_.reset();
  } else if (state_ == State::closing) {
    if (std::holds_alternative<amqp::ConnectionCloseOk>(*method)) fail("closed");
  } else if (state_ == State::opening) {
    if (const auto handled = handshake_->handle(*method, writer_); !handled)
      return fail(handled.error());
    if (!handshake_->is_complete()) return;
    handshake_.reset();
    state_ = State::open;
    schedule_heartbeat();
  }
}

void Connection::write() {
  if (state_ == State::closed) return;
  const std::size_t used = output_.gather(write_pieces_);
  for (std::size_t index = 0; index < used; ++index)
    write_buffers_[index] = asio::buffer(write_pieces_[index].data, write_pieces_[index].size);
  auto written = [this, self = shared_from_this()](error_code error, std::size_t count) {
    writing_ = false;
    if (error) return fail(error.message());
    output_.consume(count);
    if (state_ != State::closed && handlers_.on_written) handlers_.on_written(count);
    flush();
  };
  writing_ = true;
  transport_.async_write_some(std::span(write_buffers_.data(), used), std::move(written));
}

void Connection::schedule_heartbeat() {
  heartbeat_timer_.expires_after(options_.heartbeat_interval);
  heartbeat_timer_.async_wait([this, self = shared_from_this()](error_code cancelled) {
    if (cancelled || state_ == State::closed) return;
    // A paused connection does not read, so it cannot tell whether the broker is silent.
    const std::optional<int> limit = options_.max_silent_intervals;
    if (limit && !input_.paused && ++input_.silent_intervals > *limit)
      return fail("missed heartbeats from the broker");
    writer_.heartbeat();
    flush();
    schedule_heartbeat();
  });
}

}  // namespace warren::amqp_client
