// RestoredNode: starts a restored disk as a cluster of one node, in a world of its own, and reads
// its queues as a client would.
#pragma once

#include <map>
#include <set>
#include <string>

#include "tests/simulation/archive/restored_disk.h"
#include "tests/simulation/cluster.h"

namespace warren::simulation {

class RestoredNode final : private Users {
 public:
  using Messages = std::map<QueueId, std::set<Key>>;

  // REQUIRES: the disk was restored under the name of its own node id.
  RestoredNode(std::uint64_t seed, const RestoredDisk& disk);

  // Describes what is wrong. Empty if the node serves and delivers all those messages.
  std::string check(Messages expected);

 private:
  bool serves();
  void check_time(GroupId group);
  void get(QueueId queue);

  // The node has no consumers and no publishers.
  void on_outcome(std::uint64_t, std::uint64_t, queue::Outcome) override {}
  void on_delivery(std::uint64_t, GroupId, queue::Delivery) override {}
  void on_consumer_cancelled(std::uint64_t) override {}
  void on_question(const Key&) override {}
  void on_refused(std::uint64_t, QueueId, std::span<const queue::Held>) override {}
  void on_node_lost(NodeId) override { world_.violation("it loses its incarnation"); }

  const RestoredDisk& disk_;
  const NodeId node_;
  Messages missing_;
  std::uint64_t channel_ = 0, gets_ = 0;
  World world_;
  Cluster cluster_;
};

}  // namespace warren::simulation
