#include "broker/amqp_client/connection.h"

#include "broker/amqp_codec/native_frames.h"
#include "broker/amqp_codec/retry_frames.h"

namespace warren::amqp_client {

Connection::Connection(const boost::asio::any_io_executor& executor, Options options)
    : BasicConnection(executor, {options.initial_read_bytes, options.normal_read_bytes}),
      options_(std::move(options)),
      writer_(output(), options_.handshake.frame_max) {}

void Connection::write_greeting(const Uri& uri) {
  handshake_.emplace(uri, options_.handshake);
  output().append(amqp::protocol_header);
}

void Connection::write_close() {
  writer_.method(control_channel, amqp::ConnectionClose{200, "done"});
}

void Connection::parse(std::string_view& unread) {
  const amqp::FrameParser parser(options_.max_incoming_frame_bytes);
  for (;;) {
    const auto next = parser.next(unread);
    if (!next) {
      fail_to_parse(next.error());
      break;
    }
    if (!*next) break;
    const amqp::Frame& frame = **next;
    if (frame.channel != control_channel) [[likely]]
      handlers_.on_frame(frame);
    else if (frame.type == amqp::FrameType::method)
      handle_control_method(frame.payload);
    if (is_paused()) [[unlikely]] {
      // Keep this frame for resume().
      unread = {frame.payload.data() - amqp::frame_head_size, unread.data() + unread.size()};
      break;
    }
  }
}

void Connection::fail_to_parse(const Error& error) {
  fail("the server does not use AMQP 0-9-1: " + error.text, error.wire_text());
}

void Connection::handle_control_method(std::string_view payload) {
  const Result<amqp::Method> method = amqp::decode_method(payload);
  if (!method) return fail(method.error().text, method.error().wire_text());
  if (const auto* request = std::get_if<amqp::ConnectionClose>(&*method)) {
    writer_.method(control_channel, amqp::ConnectionCloseOk{});
    flush();
    const std::string text =
        request->reply_text.empty() ? "closed by the broker" : request->reply_text;
    fail(CloseReason{text, text, request->reply_code,
                     amqp::MethodInfo{request->class_id, request->method_id}.key()});
  } else if (const auto* blocked = std::get_if<amqp::ConnectionBlocked>(&*method)) {
    blocked_reason_ = blocked->reason;
  } else if (std::holds_alternative<amqp::ConnectionUnblocked>(*method)) {
    blocked_reason_.reset();
  } else if (state() == State::closing) {
    if (std::holds_alternative<amqp::ConnectionCloseOk>(*method)) fail("closed");
  } else if (state() == State::opening) {
    if (const auto handled = handshake_->handle(*method, writer_); !handled)
      return fail(handled.error());
    if (const auto* start = std::get_if<amqp::ConnectionStart>(&*method))
      server_properties_ = start->server_properties;
    if (!handshake_->is_complete()) return;
    channel_max_ = handshake_->channel_max();
    handshake_.reset();
    const std::string_view granted = std::get<amqp::ConnectionOpenOk>(*method).reserved_1;
    has_native_frames_ = granted.contains(amqp::native_frames_capability);
    has_retry_frames_ = granted.contains(amqp::selective_retry_capability);
    set_open();
    schedule_heartbeat({options_.heartbeat_interval, options_.max_silent_intervals});
  }
}

void Connection::on_read() {
  if (handlers_.on_read) handlers_.on_read();
}

void Connection::on_written(std::size_t bytes) {
  if (handlers_.on_written) handlers_.on_written(bytes);
}

void Connection::on_closed(const CloseReason& reason) {
  if (handlers_.on_closed) handlers_.on_closed(reason);
}

}  // namespace warren::amqp_client
