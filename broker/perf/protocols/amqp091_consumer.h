// Amqp091Consumer: a Consumer on an AMQP 0-9-1 channel. Lives on the run's thread.
#pragma once

#include <string>

#include "broker/amqp_client/blocking_channel.h"
#include "broker/perf/connection_options.h"
#include "broker/perf/consumer.h"

namespace warren::perf {

class Amqp091Consumer final : public Consumer {
 public:
  Amqp091Consumer(boost::asio::io_context& io, const Options& options, Tally& tally)
      : Consumer(options, tally), channel_(io, connection_options()) {}

  std::string open(const Uri& uri, const std::string& queue) override;
  void start() override;
  void close() override;

 private:
  void acknowledge() override;
  void on_frame(const amqp::Frame& frame);
  void on_method(std::string_view payload);
  void on_header(std::string_view payload);
  void on_body(std::string_view payload);

  amqp_client::BlockingChannel channel_;
  std::uint64_t tag_ = 0;
  std::uint64_t body_left_ = 0;
  bool first_body_frame_ = false;
};

}  // namespace warren::perf
