// Amqp091Producer: a Producer on an AMQP 0-9-1 channel. Lives on the run's thread.
#pragma once

#include <string>

#include "broker/amqp_client/blocking_channel.h"
#include "broker/perf/connection_options.h"
#include "broker/perf/producer.h"

namespace warren::perf {

class Amqp091Producer final : public Producer {
 public:
  Amqp091Producer(boost::asio::io_context& io, const Options& options, Tally& tally,
                  Schedule schedule, std::uint64_t limit)
      : Producer(io, options, tally, schedule, limit), channel_(io, connection_options()) {}

  std::string open(const Uri& uri, const std::string& queue) override;
  void start() override;

 private:
  amqp_client::BasicConnection& connection() const override { return channel_.connection(); }
  void write(const Bytes& body) override;
  void on_frame(const amqp::Frame& frame);

  amqp_client::BlockingChannel channel_;
  std::string queue_;
  std::string properties_;
};

}  // namespace warren::perf
