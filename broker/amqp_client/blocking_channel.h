// BlockingChannel: a Connection with its channel, for tools that set up synchronously. Each call
// runs the io_context until the reply arrives, without a timeout. Frames that nobody waits for stay
// unread until start() switches to asynchronous use. Lives on the thread that runs the io_context,
// and must not be called from one of its handlers.
#pragma once

#include <boost/asio/io_context.hpp>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/amqp_client/connection.h"

namespace warren::amqp_client {

// Runs `io` until the connection is open or has failed. It returns an error only if the host is
// unknown; the connection's handler gets all others.
std::expected<void, std::string> open_blocking(boost::asio::io_context& io,
                                               BasicConnection& connection, const Uri& uri);

class BlockingChannel {
 public:
  // `io` must outlive this.
  BlockingChannel(boost::asio::io_context& io, Connection::Options options);
  ~BlockingChannel() { connection_->close(); }
  BlockingChannel(const BlockingChannel&) = delete;
  BlockingChannel& operator=(const BlockingChannel&) = delete;

  // Connects, logs in and opens the channel. An error starts with "host:port: ".
  std::expected<void, std::string> open(const Uri& uri);

  // REQUIRES: open() has succeeded, and start() was not called.
  template <typename Reply>
  std::expected<Reply, std::string> call(const amqp::Method& request) {
    auto reply = exchange(request, Reply::info);
    if (!reply) return std::unexpected(reply.error());
    return std::get<Reply>(*std::move(reply));
  }

  // Passes all further events to `handlers`, beginning with those that are already pending.
  void start(Connection::Handlers handlers);
  Connection& connection() const { return *connection_; }

 private:
  std::expected<void, std::string> connect(const Uri& uri);
  std::expected<amqp::Method, std::string> exchange(const amqp::Method& request,
                                                    const amqp::MethodInfo& expected);
  void on_frame(const amqp::Frame& frame);

  boost::asio::io_context& io_;
  const std::shared_ptr<Connection> connection_;
  bool awaits_reply_ = false;
  Result<amqp::Method> reply_;
  std::optional<CloseReason> close_reason_;
};

}  // namespace warren::amqp_client
