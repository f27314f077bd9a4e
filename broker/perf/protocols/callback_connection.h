// CallbackConnection: a connection of warren-perf whose owner reads and writes the frames. Lives on
// the run's thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <string>
#include <string_view>

#include "broker/amqp_client/basic_connection.h"
#include "broker/perf/tally.h"

namespace warren::perf {

class CallbackConnection final : public amqp_client::BasicConnection {
 public:
  struct Handlers {
    // Handles the first frame and returns its size, or returns 0 if it is incomplete.
    std::function<std::size_t(std::string_view)> on_input;
    // Optional. Input was handled, or all output was written.
    std::function<void()> on_progress;
  };

  // A failure is recorded in `tally`. Both references must be valid until close().
  CallbackConnection(boost::asio::io_context& io, Tally& tally);

  // Connects, sends what is in output(), and runs `io` until the owner calls set_open(). Returns
  // what went wrong, or an empty string.
  std::string connect(const amqp_client::Uri& uri, Handlers handlers);
  void send_heartbeats(std::string frame, std::chrono::milliseconds interval);

  using BasicConnection::fail;
  using BasicConnection::output;
  using BasicConnection::set_open;

 private:
  void write_greeting(const amqp_client::Uri&) override {}
  void write_heartbeat() override { output().append(heartbeat_); }
  void write_close() override {}
  void parse(std::string_view& unread) override;
  void on_read() override;
  void on_written(std::size_t bytes) override;
  void on_closed(const amqp_client::CloseReason& reason) override;

  boost::asio::io_context& io_;
  Tally& tally_;
  Handlers handlers_;
  std::string address_;
  std::string heartbeat_;
};

}  // namespace warren::perf
