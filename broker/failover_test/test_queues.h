// TestQueues: the queues of one round. Each round has new ones, declared through the node that is
// to lead them, because earlier faults have moved the leaders of older ones. Owned by the runner.
// Lives on the test's thread.
#pragma once

#include <cstddef>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/failover_test/event_loop.h"

namespace warren::failover_test {

// Part of the errors for a missing queue. RabbitMQ's 404 for one without a leader lacks it.
constexpr std::string_view no_such_queue = "no queue '";

class TestQueues {
 public:
  // Their names start with `prefix`.
  // A queue that is unused for `expiry` is deleted by the broker, in case this process is killed.
  TestQueues(EventLoop& loop, const std::string& prefix, Time timeout, Time expiry);

  // The live queue of each node, and then their backlog queues.
  const std::vector<std::string>& names() const { return names_; }
  const std::vector<amqp::QueueDeclare>& declarations() const { return declarations_; }

  Step declare();
  // Empty if the queue has no ready messages, and at most so many consumers that could hold some.
  std::string why_not_empty(std::size_t queue, std::size_t consumers);
  // Returns a queue of which most nodes say that it does not exist, and none that it does.
  std::optional<std::size_t> find_deleted();
  // It cannot be interrupted. Returns the queues that may still exist.
  std::vector<std::string> remove();

 private:
  // Returns the session when the request has been answered or has failed.
  std::unique_ptr<Session> request(std::size_t node, amqp::Method method, Time timeout);
  // Starts with the node that answered last. Returns null if none answers.
  std::unique_ptr<Session> request_from_any_node(const amqp::Method& method);

  EventLoop& loop_;
  const Time timeout_;
  std::vector<std::string> names_;
  std::vector<amqp::QueueDeclare> declarations_;  // in the same order
  std::size_t declared_ = 0;                      // how many of them may exist
  std::size_t answering_node_ = 0;
};

}  // namespace warren::failover_test
