// Amqp10Producer: a Producer on an AMQP 1.0 link. Lives on the run's thread.
#pragma once

#include <string>

#include "broker/perf/producer.h"
#include "broker/perf/protocols/blocking_link.h"

namespace warren::perf {

class Amqp10Producer final : public Producer {
 public:
  Amqp10Producer(boost::asio::io_context& io, const Options& options, Tally& tally,
                 Schedule schedule, std::uint64_t limit)
      : Producer(io, options, tally, schedule, limit), link_(io) {}

  std::string open(const Uri& uri, const std::string& queue) override;
  void start() override;
  bool is_done() const override { return Producer::is_done() && unwritten_bytes_ == 0; }

 private:
  amqp_client::BasicConnection& connection() const override { return link_.connection(); }
  bool has_credit() const override;
  void write(const Bytes& body) override;
  void write_frames();

  BlockingLink link_;
  std::string prefix_;  // what precedes the body in every message
  Bytes body_;
  std::size_t unwritten_bytes_ = 0;  // of both; the session's window can close within a message
};

}  // namespace warren::perf
