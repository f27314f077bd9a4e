// BasicConnection: what client connections of all protocols share: the socket, TLS, the buffers and
// the heartbeat timer. A derived class reads and writes the frames. It never blocks and never
// reconnects. Pending I/O keeps it alive, so the owner must call close(). Lives on the thread of
// its executor.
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
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/amqp_client/uri.h"
#include "broker/amqp_codec/output_buffer.h"
#include "broker/tls/handshake.h"
#include "broker/tls/transport.h"

namespace warren::amqp_client {

struct CloseReason {
  std::string summary;  // for an operator: "the broker hung up"
  std::string cause;    // as the socket, the codec or the broker reported it: "End of file"
  // From AMQP 0-9-1's connection.close: its reply code, and the key of the method that caused it.
  std::uint16_t code = 0;
  std::uint32_t method = 0;
};

class BasicConnection : public std::enable_shared_from_this<BasicConnection> {
 public:
  using Endpoints = boost::asio::ip::tcp::resolver::results_type;
  using Socket = boost::asio::generic::stream_protocol::socket;

  enum class State : std::uint8_t { opening, open, closing, closed };

  // The read buffer doubles up to its normal size when reads fill it. It exceeds that size only
  // while it holds a larger frame.
  struct ReadSizes {
    std::size_t initial_bytes = 4096, normal_bytes = 131072;
  };

  virtual ~BasicConnection() = default;

  // Resolves the host, connects and logs in. Asio starts a thread for name resolution.
  void open(const Uri& uri);
  // The same for a host that is already resolved.
  void open(const Uri& uri, const Endpoints& endpoints,
            tls::ComputeOn tls_place = tls::ComputeOn::pool);
  // Logs in on a socket that is already connected. The host and scheme of `uri` are ignored.
  void open(const Uri& uri, Socket socket);
  // Starts the closing handshake. The broker's reply closes the socket. REQUIRES: state() is open.
  void begin_close();
  // Closes the socket without a closing handshake.
  void close();

  // Starts writing what is buffered. It is also called after each read and each write.
  void flush() {
    if (!writing_ && !output_.empty()) write();
  }
  std::size_t unsent_bytes() const { return output_.size(); }

  // Stops reading. resume() offers the current frame again. REQUIRES: a frame is being handled.
  void pause() { input_.paused = true; }
  // Continues after pause(). Returns whether any frame was handled.
  bool resume() { return input_.paused && handle_frames(); }
  bool is_paused() const { return input_.paused; }

  State state() const { return state_; }

 protected:
  struct Heartbeats {
    std::chrono::milliseconds interval;
    // The connection fails after more intervals than this without any input.
    std::optional<int> max_silent_intervals;
  };

  BasicConnection(const boost::asio::any_io_executor& executor, ReadSizes sizes);

  amqp::OutputBuffer& output() { return output_; }
  void set_open() { state_ = State::open; }
  void schedule_heartbeat(Heartbeats heartbeats);
  void fail(const std::string& cause) { fail(cause, cause); }
  void fail(const std::string& summary, const std::string& cause) {
    fail(CloseReason{summary, cause});
  }
  void fail(const CloseReason& reason);

 private:
  static constexpr std::size_t max_write_pieces = 64;  // the most that Asio passes to one syscall

  struct Input {
    std::vector<char> buffer;
    std::size_t filled = 0;
    bool paused = false;  // also set by close()
    int silent_intervals = 0;
  };

  virtual void write_greeting(const Uri& uri) = 0;
  virtual void write_heartbeat() = 0;
  virtual void write_close() = 0;
  // Handles and removes the complete frames at the front, up to one that pauses the connection.
  virtual void parse(std::string_view& unread) = 0;
  // None of these is called after close().
  virtual void on_read() = 0;
  virtual void on_written(std::size_t bytes) = 0;
  virtual void on_closed(const CloseReason& reason) = 0;

  void begin_tls(const Uri& uri, tls::ComputeOn place);
  void begin_handshake(const Uri& uri);
  void read();
  bool handle_frames();
  void write();

  const std::size_t normal_read_bytes_;
  tls::Transport transport_;
  boost::asio::steady_timer heartbeat_timer_;
  State state_ = State::opening;
  Input input_;
  amqp::OutputBuffer output_;
  std::array<amqp::OutputBuffer::Piece, max_write_pieces> write_pieces_;
  std::array<boost::asio::const_buffer, max_write_pieces> write_buffers_;
  bool writing_ = false;
};

}  // namespace warren::amqp_client
