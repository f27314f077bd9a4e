// GroupClients: a Kafka group with dynamic and static members, and a group with a simple consumer.
#pragma once

#include <deque>
#include <string>

#include "broker/protocols/kafka/groups/group_table.h"
#include "tests/simulation/groups/group_client.h"

namespace warren::simulation {

class GroupClients {
 public:
  explicit GroupClients(Cluster& cluster) : cluster_(cluster), world_(cluster.world) {}

  void start();
  // The group must become stable, and then empty once its members fall silent. REQUIRES: no more
  // faults.
  void finish();

 private:
  static constexpr std::size_t members = 3;

  void step();
  // Declares the topics that the node does not know.
  bool knows_topics(Process& process);
  void check_replicas(const std::string& name, GroupChecker& checker);
  bool is_stable() const;
  bool is_empty();

  Cluster& cluster_;
  World& world_;
  GroupChecker members_checker_{world_}, simple_checker_{world_};
  std::deque<GroupClient> clients_;  // the members, and then the simple consumer
  bool is_running_ = false;
};

}  // namespace warren::simulation
