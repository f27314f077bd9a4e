// Producer: publishes to one queue within its confirm window, at its rate. A derived class
// implements the protocol. Lives on the run's thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <deque>
#include <random>
#include <string>

#include "broker/amqp_client/basic_connection.h"
#include "broker/perf/bodies.h"
#include "broker/perf/options.h"
#include "broker/perf/schedule.h"
#include "broker/perf/tally.h"

namespace warren::perf {

class Producer {
 public:
  // `limit` is the number of its messages (0: no limit). The references must outlive it.
  Producer(boost::asio::io_context& io, const Options& options, Tally& tally, Schedule schedule,
           std::uint64_t limit)
      : timer_(io),
        options_(options),
        tally_(tally),
        schedule_(schedule),
        bodies_(options.size, options.json_bodies),
        limit_(limit) {}
  virtual ~Producer() = default;

  // Blocks until it can publish. Returns what went wrong, or an empty string.
  virtual std::string open(const Uri& uri, const std::string& queue) = 0;
  virtual void start();
  void stop() { stopped_ = true; }
  void close();
  virtual bool is_done() const { return limit_ > 0 && published_ == limit_ && unconfirmed_ == 0; }

 protected:
  const Options& options() const { return options_; }
  // The AMQP 0-9-1 properties of every message.
  std::string encoded_properties() const;
  // Draws the next value of --keys. REQUIRES: `properties` is from encoded_properties().
  void draw_key(std::string& properties);
  // Publishes what is due. Call it when the socket, the window or the credit has room again.
  void pump();
  // Messages are numbered from 1.
  void on_confirm(std::uint64_t first, std::uint64_t last, bool ack);
  void on_failure(const std::string& reason);

 private:
  virtual amqp_client::BasicConnection& connection() const = 0;
  virtual bool has_credit() const { return true; }
  // `body` is valid until the next call.
  virtual void write(const Bytes& body) = 0;
  // For a protocol that collects messages in frames: no further message is due.
  virtual void finish_frame() {}

  bool has_room() const;
  bool may_publish(std::int64_t now) const;
  void publish(std::int64_t timestamp_ns);
  void wait_for_next_message();
  void confirm_one(std::int64_t& sent, std::int64_t now, bool ack);

  boost::asio::steady_timer timer_;
  const Options& options_;
  Tally& tally_;
  Schedule schedule_;
  Bodies bodies_;
  const std::uint64_t limit_;
  std::minstd_rand random_{std::random_device()()};
  bool stopped_ = true;  // until start()
  bool timer_is_set_ = false;
  std::uint64_t published_ = 0;
  std::uint64_t unconfirmed_ = 0;
  std::uint64_t first_tag_ = 1;    // of sent_'s front
  std::deque<std::int64_t> sent_;  // when, 0 once confirmed
};

}  // namespace warren::perf
