// Connection: the client's side of an AMQP 0-9-1 connection. It owns the socket, the buffers, the
// handshake and the heartbeats, and handles channel 0. Frames of the data channel go undecoded to
// its owner, who also opens that channel. It never blocks and never reconnects. Pending I/O keeps
// it alive, so the owner must call close(). Lives on the thread of its executor.
#pragma once

#include <array>
#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/amqp_client/handshake.h"
#include "broker/amqp_client/uri.h"
#include "broker/amqp_codec/frame.h"
#include "broker/amqp_codec/output_buffer.h"
#include "broker/tls/handshake.h"
#include "broker/tls/transport.h"

namespace warren::amqp_client {

struct CloseReason {
  std::string summary;  // for an operator: "the broker hung up"
  std::string cause;    // as the socket, the codec or the broker reported it: "End of file"
};

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  using Endpoints = boost::asio::ip::tcp::resolver::results_type;
  using Socket = boost::asio::generic::stream_protocol::socket;

  enum class State : std::uint8_t { opening, open, closing, closed };

  struct Options {
    Handshake::Options handshake;
    // May exceed the negotiated frame_max, because brokers never split a content header.
    std::uint32_t max_incoming_frame_bytes = 131072;
    // The read buffer doubles up to its normal size when reads fill it. It exceeds that size only
    // while it holds a larger frame.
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
  // Resolves the host, connects and logs in. Asio starts a thread for name resolution.
  void open(const Uri& uri);
  // The same for a host that is already resolved.
  void open(const Uri& uri, const Endpoints& endpoints,
            tls::ComputeOn tls_place = tls::ComputeOn::pool);
  // Logs in on a socket that is already connected. The host and scheme of `uri` are ignored.
  void open(const Uri& uri, Socket socket);
  // Sends connection.close. The broker's reply closes the socket. REQUIRES: state() is open.
  void begin_close();
  // Closes the socket without sending connection.close.
  void close();

  // Frames are buffered until flush(), which is also called after each read and each write.
  amqp::FrameWriter& writer() { return writer_; }
  void send(const amqp::Method& method) { amqp::encode(method, data_channel, output_); }
  void flush() {
    if (!writing_ && !output_.empty()) write();
  }
  std::size_t unsent_bytes() const { return output_.size(); }

  // Stops reading. resume() offers the current frame again. REQUIRES: called from `on_frame`.
  void pause() { input_.paused = true; }
  // Continues after pause(). Returns whether any frame was handled.
  bool resume() { return input_.paused && handle_frames(); }

  State state() const { return state_; }
  // Set from connection.blocked until connection.unblocked.
  const std::optional<std::string>& blocked_reason() const { return blocked_reason_; }

 private:
  static constexpr std::size_t max_write_pieces = 64;  // the most that Asio passes to one syscall

  struct Input {
    std::vector<char> buffer;
    std::size_t filled = 0;
    bool paused = false;  // also set by close()
    int silent_intervals = 0;
  };

  void begin_tls(const Uri& uri, tls::ComputeOn place);
  void begin_handshake();
  void read();
  bool handle_frames();
  void handle_control_method(std::string_view payload);
  void write();
  void schedule_heartbeat();
  void fail_to_parse(const Error& error);
  void fail(const std::string& cause) { fail(cause, cause); }
  void fail(const std::string& summary, const std::string& cause);

  const Options options_;
  Handlers handlers_;
  tls::Transport transport_;
  boost::asio::steady_timer heartbeat_timer_;
  State state_ = State::opening;
  std::optional<Handshake> handshake_;
  std::optional<std::string> blocked_reason_;
  Input input_;
  amqp::OutputBuffer output_;
  amqp::FrameWriter writer_;
  std::array<amqp::OutputBuffer::Piece, max_write_pieces> write_pieces_;
  std::array<boost::asio::const_buffer, max_write_pieces> write_buffers_;
  bool writing_ = false;
};

}  // namespace warren::amqp_client
