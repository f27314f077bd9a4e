// Connection: the client's side of an AMQP 0-9-1 connection. It runs the handshake and handles
// channel 0. Frames of other channels go undecoded to its owner, who also opens those channels.
// Lives on the thread of its executor.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/amqp_client/basic_connection.h"
#include "broker/amqp_client/handshake.h"
#include "broker/amqp_client/uri.h"
#include "broker/amqp_codec/frame.h"

namespace warren::amqp_client {

class Connection final : public BasicConnection {
 public:
  struct Options {
    Handshake::Options handshake;
    // May exceed the negotiated frame_max, because brokers never split a content header.
    std::uint32_t max_incoming_frame_bytes = 131072;
    // See BasicConnection::ReadSizes.
    std::size_t initial_read_bytes = 4096, normal_read_bytes = 131072;
    std::chrono::milliseconds heartbeat_interval{30'000};
    // The connection fails after more heartbeat intervals than this without any input.
    std::optional<int> max_silent_intervals;
  };

  // Only `on_frame` is required. None is called after close().
  struct Handlers {
    // The payload is valid only during the call.
    std::function<void(const amqp::Frame&)> on_frame;
    // The frames of one read were handled. state() and blocked_reason() may have changed.
    std::function<void()> on_read;
    // This many bytes were written to the socket.
    std::function<void(std::size_t)> on_written;
    // The connection failed, or a closing handshake has ended it.
    std::function<void(const CloseReason&)> on_closed;
  };

  Connection(const boost::asio::any_io_executor& executor, Options options);

  // REQUIRES: no handler is running.
  void set_handlers(Handlers handlers) { handlers_ = std::move(handlers); }

  // Frames are buffered until flush().
  amqp::FrameWriter& writer() { return writer_; }
  void send(const amqp::Method& method) { amqp::encode(method, data_channel, output()); }
  void send(ChannelNumber channel, const amqp::Method& method) {
    amqp::encode(method, channel, output());
  }

  // Set from connection.blocked until connection.unblocked.
  const std::optional<std::string>& blocked_reason() const { return blocked_reason_; }
  // The broker has granted the capability in amqp_codec/native_frames.h.
  bool has_native_frames() const { return has_native_frames_; }
  // The same for amqp_codec/retry_frames.h.
  bool has_retry_frames() const { return has_retry_frames_; }
  // Nothing until the connection has opened.
  std::optional<std::uint16_t> channel_max() const { return channel_max_; }
  const amqp::FieldTable& server_properties() const { return server_properties_; }

 private:
  void write_greeting(const Uri& uri) override;
  void write_heartbeat() override { writer_.heartbeat(); }
  void write_close() override;
  void parse(std::string_view& unread) override;
  void on_read() override;
  void on_written(std::size_t bytes) override;
  void on_closed(const CloseReason& reason) override;
  void handle_control_method(std::string_view payload);
  void fail_to_parse(const Error& error);

  const Options options_;
  Handlers handlers_;
  std::optional<Handshake> handshake_;
  std::optional<std::string> blocked_reason_;
  amqp::FrameWriter writer_;
  amqp::FieldTable server_properties_;
  std::optional<std::uint16_t> channel_max_;
  bool has_native_frames_ = false, has_retry_frames_ = false;
};

}  // namespace warren::amqp_client
