// Workload: the publishers and consumers of one round. Each node is meant to lead two queues. Its
// live queue has a publisher and a consumer on every node, and shows the pauses. Its backlog queue
// is consumed only at the end, so that confirmed messages are at rest during the fault. Owned by
// the test's runner. Lives on the test's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/failover_test/clients/client.h"
#include "broker/failover_test/clients/records.h"

namespace warren::failover_test {

class Workload {
 public:
  // `queues` has the live queue of each node, and then their backlog queues. They must exist.
  Workload(const Context& context, std::vector<amqp::QueueDeclare> queues,
           std::optional<std::size_t> faulty_node);
  Workload(const Workload&) = delete;
  Workload& operator=(const Workload&) = delete;

  // Returns a line for each node that has lost its clients or has got them back.
  std::vector<std::string> tick();
  // While this is false, clients that have left their node stay away from it.
  void allow_return(bool allowed) { may_return_ = allowed; }
  // Stops new messages, and starts to consume the backlog queues.
  void finish();
  void stop();

  // Empty if every client is on its own node, and has seen a recent message that was published
  // after `since`. Otherwise it describes a client that has not.
  std::string health_problem(Time since) const;
  std::size_t connected_nodes() const;
  bool all_connected() const;
  bool has_sessions() const;
  // Whether a client cannot connect, and its last error contains `text`.
  bool is_refused_with(std::string_view text) const;
  // Of the clients of all nodes but this one.
  std::uint64_t disconnects_except(std::size_t node) const;

  Records& records() { return records_; }

 private:
  void add_publisher(ClientId id, std::int64_t rate);
  void add_consumer(ClientId id, std::uint16_t prefetch);
  const Client* absent_client_of(std::size_t node) const;

  const Context& context_;
  const std::vector<amqp::QueueDeclare> queues_;
  Records records_;
  std::deque<Client> clients_;
  std::vector<bool> reported_absent_;  // by node
  bool may_return_ = true;
};

}  // namespace warren::failover_test
