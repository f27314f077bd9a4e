// ConsumerClients: a group of KIP-848 with dynamic members and a static one. It checks that no
// member gets a partition which another still uses, and that the group converges.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <utility>

#include "broker/protocols/kafka/groups/consumers/consumer_membership.h"
#include "tests/simulation/cluster.h"
#include "tests/simulation/groups/consumer_client.h"

namespace warren::simulation {

class ConsumerClients {
 public:
  explicit ConsumerClients(Cluster& cluster) : cluster_(cluster), world_(cluster.world) {}

  void start();
  // Neither the static member's restart nor the loss of the group's leader may cause a rebalance.
  // REQUIRES: a healthy cluster of three nodes with one Raft group.
  void play_failover();
  // The group must converge, and then become empty once its members fall silent. REQUIRES: no more
  // faults.
  void finish();

 private:
  static constexpr std::size_t members = 3;  // the first is static
  static constexpr std::uint32_t named_partitions = 3, matched_partitions = 2;

  void step();
  // Of the replica that has applied most. May be null.
  const kafka::ConsumerMembership* newest_membership();
  void on_assigned(std::size_t client);
  bool has_converged();
  void converge();

  Cluster& cluster_;
  World& world_;
  std::deque<ConsumerClient> clients_;
  std::array<std::uint64_t, members> numbers_{};  // of each member, when it was last assigned
  std::map<std::pair<catalog::TopicId, std::int32_t>, std::size_t> last_owners_;
  NodeId failed_;  // clients no longer find it in the metadata
  std::size_t steps_ = 0;
  bool is_running_ = false;
};

}  // namespace warren::simulation
