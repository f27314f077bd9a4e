// Amqp10Consumer: a Consumer on an AMQP 1.0 link. Its credit imitates a prefetch limit: only
// acknowledged messages are replaced. Lives on the run's thread.
#pragma once

#include <string>

#include "broker/perf/consumer.h"
#include "broker/perf/protocols/blocking_link.h"

namespace warren::perf {

class Amqp10Consumer final : public Consumer {
 public:
  Amqp10Consumer(boost::asio::io_context& io, const Options& options, Tally& tally)
      : Consumer(options, tally), link_(io) {}

  std::string open(const Uri& uri, const std::string& queue) override;
  void start() override;
  void close() override { link_.connection().close(); }

 private:
  void acknowledge() override;
  void grant_credit();
  bool on_part(const amqp_client::DeliveryPart& part);
  void read_sections(std::string_view payload);

  BlockingLink link_;
  std::uint64_t received_ = 0;
  std::uint32_t last_id_ = 0;
};

}  // namespace warren::perf
