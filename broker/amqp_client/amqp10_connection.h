// Amqp10Connection: the client's side of an AMQP 1.0 connection with one link at a time. It is
// open once the link is attached, and fails when the link or its session does. Lives on the thread
// of its executor. Source: AMQP 1.0 §2.4.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "broker/amqp_client/amqp10_handshake.h"
#include "broker/amqp_client/amqp10_link.h"
#include "broker/amqp_client/basic_connection.h"

namespace warren::amqp_client {

class Amqp10Connection final : public BasicConnection {
 public:
  struct Options {
    Amqp10Handshake::Options handshake;
    Amqp10Link::Options link;
    ReadSizes read_sizes;
  };

  // None is called after close(). If `link.on_part` returns false, reading pauses until resume().
  struct Handlers {
    Amqp10Link::Handlers link;
    // Optional. The frames of one read were handled, so the state and the credit may have changed.
    std::function<void()> on_read;
    // Optional. This many bytes were written to the socket.
    std::function<void(std::size_t)> on_written;
    // The connection failed, or a closing handshake has ended it.
    std::function<void(const CloseReason&)> on_closed;
  };

  Amqp10Connection(const boost::asio::any_io_executor& executor, Options options,
                   Handlers handlers);

  // Its frames are buffered until flush().
  Amqp10Link& link() { return link_; }

 private:
  void write_greeting(const Uri& uri) override;
  void write_heartbeat() override;
  void write_close() override { link_.end(); }
  void parse(std::string_view& unread) override;
  void on_read() override;
  void on_written(std::size_t bytes) override;
  void on_closed(const CloseReason& reason) override { handlers_.on_closed(reason); }
  void continue_handshake(std::string_view& unread);
  void handle(const amqp10::Frame& frame);
  void send_close();
  void close_because(const std::string& reason);

  const Amqp10Handshake::Options options_;
  const Handlers handlers_;
  const std::string container_id_;  // unique, because some brokers refuse a duplicate
  amqp10::FrameWriter frames_;
  std::optional<Amqp10Handshake> handshake_;
  Amqp10Link link_;
  bool has_sent_close_ = false;
};

}  // namespace warren::amqp_client
