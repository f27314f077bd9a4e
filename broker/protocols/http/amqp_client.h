// AmqpClient: how the HTTP API acts for a user: as an AMQP client of this node, with the user's own
// password, on a socket that does not leave the process. So it is the front end that says what the
// user may do, and in which words it refuses. One connection a request; lives on its reactor.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "broker/amqp_codec/frame.h"
#include "broker/amqp_codec/methods.h"
#include "broker/amqp_codec/output_buffer.h"
#include "broker/amqp_codec/properties.h"
#include "broker/auth/http_basic.h"
#include "broker/base/result.h"
#include "broker/protocols/http/definitions.h"
#include "broker/protocols/http/request.h"
#include "broker/queue/delivery.h"

namespace warren::http {

class AmqpClient {
 public:
  template <typename T>
  using Awaitable = boost::asio::awaitable<T>;
  struct Opened {
    std::unique_ptr<AmqpClient> client;  // null: as `error` says
    Response error;
  };
  // Logs in with what a request has as its authorization, and opens a channel.
  static Awaitable<Opened> open(Definitions& definitions, std::string authorization,
                                std::string vhost);

  // Errors of all that follows: what the broker said, or 541 when it said nothing in time, or
  // publishers wait. Only close() can follow.

  // For methods that have an answer. Views in it live until the next call.
  Awaitable<Result<amqp::Method>> call(amqp::Method method);
  // Confirmed. False: it reached no queue.
  Awaitable<Result<bool>> publish(std::string exchange, std::string routing_key,
                                  amqp::BasicProperties properties, std::string body);
  struct Got {
    queue::Delivery message;  // unacknowledged
    std::uint64_t delivery_tag = 0;
    std::uint32_t left = 0;  // ready behind it
  };
  Awaitable<Result<std::optional<Got>>> get(std::string queue);
  // Ends all that were got up to the tag, when something is asked for next.
  void settle(std::uint64_t delivery_tag, queue::SettleKind kind);
  // What was settled is settled for good then.
  Awaitable<void> close();

 private:
  using Socket = boost::asio::local::stream_protocol::socket;

  AmqpClient(const boost::asio::any_io_executor& executor, int descriptor);
  Awaitable<Result<void>> log_in(auth::Credentials who, std::string vhost);
  Awaitable<Result<void>> flush();
  Awaitable<Result<amqp::Frame>> receive_frame();
  Awaitable<Result<amqp::Method>> receive();

  std::shared_ptr<Socket> socket_;  // closed when the time is over
  boost::asio::steady_timer deadline_;
  amqp::OutputBuffer output_;
  amqp::FrameWriter writer_;
  amqp::FrameParser parser_;
  std::string input_;
  std::size_t taken_ = 0;  // octets of input_ that were parsed already
  bool is_over_ = false;   // the broker has closed the connection
};

// The answer to a request that the broker refused as it would a client's; refusal() is for the
// rest.
Response client_refusal(const Error& error);

// One method as who asks: `done`, or how it was refused.
boost::asio::awaitable<Response> act(Definitions& definitions, Request request, amqp::Method method,
                                     Response done);

}  // namespace warren::http
