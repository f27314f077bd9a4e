// BlockingLink: an AMQP 1.0 connection of warren-perf, which is opened synchronously. Lives on the
// run's thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <string>

#include "broker/amqp_client/amqp10_connection.h"

namespace warren::perf {

class BlockingLink {
 public:
  // `io` must outlive this.
  explicit BlockingLink(boost::asio::io_context& io) : io_(io) {}
  ~BlockingLink();
  BlockingLink(const BlockingLink&) = delete;
  BlockingLink& operator=(const BlockingLink&) = delete;

  // Runs `io` until the link is attached. Returns what went wrong, or an empty string.
  // `handlers.on_closed` is replaced.
  std::string open(const amqp_client::Uri& uri, amqp_client::Amqp10Link::Options link,
                   amqp_client::Amqp10Connection::Handlers handlers);
  // Reports a failure, also one that has already happened.
  void watch(std::function<void(const std::string&)> on_failure);
  // REQUIRES: open() was called.
  amqp_client::Amqp10Connection& connection() const { return *connection_; }

 private:
  boost::asio::io_context& io_;
  std::shared_ptr<amqp_client::Amqp10Connection> connection_;
  std::function<void(const std::string&)> on_failure_;
  std::string failure_;
};

}  // namespace warren::perf
