// RpcEndpoint: one side of request and reply over direct reply-to. Both sides consume with
// automatic acks, and publish one message for each that they receive: the server a reply, and the
// client its next request. The client records each round trip as one delivery. Lives on the run's
// thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "broker/amqp_client/blocking_channel.h"
#include "broker/perf/bodies.h"
#include "broker/perf/options.h"
#include "broker/perf/tally.h"

namespace warren::perf {

class RpcEndpoint {
 public:
  enum class Role : std::uint8_t { client, server };

  // `io` and `tally` must outlive it.
  RpcEndpoint(boost::asio::io_context& io, const Options& options, Tally& tally, Role role);

  // Blocks until it consumes. `queue` holds the requests. Returns the error, or an empty string.
  std::string open(const Uri& uri, const std::string& queue);
  void start();
  void close() { channel_.connection().close(); }

 private:
  void on_frame(const amqp::Frame& frame);
  void on_method(std::string_view payload);
  void on_header(std::string_view payload);
  void on_whole_message();
  void publish();

  amqp_client::BlockingChannel channel_;
  Tally& tally_;
  const Role role_;
  Bodies bodies_;
  std::string properties_;
  std::string routing_key_;
  std::uint64_t body_left_ = 0;
  std::int64_t sent_ns_ = 0;
};

}  // namespace warren::perf
