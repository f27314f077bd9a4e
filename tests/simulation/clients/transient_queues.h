// TransientQueues: clients that publish to transient queues from every node, also in transactions
// with a durable queue. Nobody consumes, so a queue that still exists after the faults must have
// every message that was confirmed. Only a message that its queue already has may be confirmed to a
// client that forwards, like a shovel, or by a queue with reject-publish. A message is identified
// by its size.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>

#include "broker/base/ids.h"
#include "tests/simulation/clients/publishing_channel.h"
#include "tests/simulation/cluster.h"

namespace warren::simulation {

class TransientQueues {
 public:
  explicit TransientQueues(Cluster& cluster) : cluster_(cluster), world_(cluster.world) {}

  void configure();  // before the nodes start
  void start();
  void wind_down() { is_stopped_ = true; }
  void finish();  // REQUIRES: the faults have ended

 private:
  struct Queue {
    std::size_t published = 0;
    std::set<std::size_t> confirmed;
    SessionId host;
    bool was_marked = false;
  };
  struct Client {
    Milliseconds pause{};
    bool uses_transactions = false, forwards = false;
    bool limits_queues = false;  // with reject-publish
    bool is_committing = false;
    PublishingChannel channel;
    QueueId queue;
  };

  void step(Client& client);
  void declare(Client& client);
  void publish(Client& client, const std::string& name);
  void check_stored(QueueId id, std::size_t size);
  bool note_marks();  // returns true if a node's catalog has any
  void check(QueueId id, const Queue& queue, const catalog::Snapshot& catalog);

  Cluster& cluster_;
  World& world_;
  std::deque<Client> clients_;
  std::map<QueueId, Queue> queues_;
  QueueId durable_;
  std::uint64_t last_name_ = 0;
  bool is_stopped_ = false;
};

}  // namespace warren::simulation
