// Producer: publishes to one queue within its confirm window, at its rate. Lives on the run's
// thread.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <deque>
#include <string>

#include "broker/amqp_client/blocking_channel.h"
#include "broker/perf/bodies.h"
#include "broker/perf/connection_options.h"
#include "broker/perf/options.h"
#include "broker/perf/schedule.h"
#include "broker/perf/tally.h"

namespace warren::perf {

class Producer {
 public:
  // `limit` is the number of its messages (0: no limit). The references must outlive it.
  Producer(boost::asio::io_context& io, const Options& options, Tally& tally, Schedule schedule,
           std::uint64_t limit)
      : channel_(io, connection_options()),
        timer_(io),
        options_(options),
        tally_(tally),
        schedule_(schedule),
        bodies_(options.size, options.json_bodies),
        limit_(limit) {}

  // Blocks until the channel is ready. Returns what went wrong, or an empty string.
  std::string open(const Uri& uri, std::string queue);
  void start();
  void stop() { stopped_ = true; }
  void close();
  bool is_done() const { return limit_ > 0 && published_ == limit_ && unconfirmed_ == 0; }

 private:
  void pump();
  bool has_room() const;
  bool may_publish(std::int64_t now) const;
  void publish(std::int64_t timestamp_ns);
  void wait_for_next_message();
  void on_frame(const amqp::Frame& frame);
  void on_confirm(std::uint64_t tag, bool multiple, bool ack);
  void confirm_one(std::int64_t& sent, std::int64_t now, bool ack);

  amqp_client::BlockingChannel channel_;
  boost::asio::steady_timer timer_;
  const Options& options_;
  Tally& tally_;
  Schedule schedule_;
  Bodies bodies_;
  const std::uint64_t limit_;
  std::string queue_;
  std::string properties_;
  bool stopped_ = false;
  bool timer_is_set_ = false;
  std::uint64_t published_ = 0;
  std::uint64_t unconfirmed_ = 0;
  std::uint64_t first_tag_ = 1;    // of sent_'s front
  std::deque<std::int64_t> sent_;  // when, 0 once confirmed
};

}  // namespace warren::perf
