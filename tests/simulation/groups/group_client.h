// GroupClient: a Kafka consumer with one request at a time. It outlives its connections: it gives
// up a slow request, closes that connection, and continues through any node.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/protocols/kafka/coordinator/coordinator.h"
#include "tests/simulation/cluster.h"
#include "tests/simulation/groups/group_checker.h"

namespace warren::simulation {

class GroupClient {
 public:
  // A simple consumer commits all topics without joining.
  enum class Kind : std::uint8_t { dynamic_member, static_member, simple_consumer };

  GroupClient(Cluster& cluster, GroupChecker& checker, std::string group, Kind kind,
              std::size_t number);

  // `process` is the node to connect to, if necessary. REQUIRES: it knows all topics.
  void step(Process& process);
  // From now on it neither leaves, restarts nor pauses.
  void behave() { misbehaves_ = false; }
  void disconnect();
  // The generation in which it has an assignment and its last heartbeat succeeded.
  std::optional<std::int32_t> stable_generation() const;

 private:
  enum class Phase : std::uint8_t { joining, syncing, assigned, stable };
  struct Identity {
    kafka::MemberName name;
    std::int32_t generation = -1;
  };
  // Kept by its Process, so a crash destroys it.
  struct Connection {
    std::optional<kafka::Coordinator> coordinator;
    NodeId node;
    bool must_close = false;
  };

  void connect(Process& process);
  void send_next(kafka::Coordinator& coordinator, const kafka::GroupKey& key);
  void misbehave(kafka::Coordinator& coordinator, const kafka::GroupKey& key);
  void join(kafka::Coordinator& coordinator, const kafka::GroupKey& key);
  void on_joined(const std::string& id, const kafka::MemberAnswer& answer);
  void sync(kafka::Coordinator& coordinator, const kafka::GroupKey& key);
  void on_synced(const kafka::MemberAnswer& answer);
  void commit(kafka::Coordinator& coordinator, const kafka::GroupKey& key, bool is_superseded);
  // Ends the request. Returns true if it has succeeded.
  bool on_response(kafka::ErrorCode error);

  Cluster& cluster_;
  World& world_;
  GroupChecker& checker_;
  const std::string group_;
  const Kind kind_;
  const std::size_t number_;
  std::weak_ptr<Connection> connection_;
  std::optional<BootTime> gives_up_at_;  // set while a request is under way
  BootTime paused_until_{};
  Phase phase_ = Phase::joining;
  Identity identity_;
  std::optional<Identity> last_joined_, superseded_;
  std::vector<std::string> members_;  // if it leads
  std::vector<std::size_t> owned_;
  NodeId committing_, abandoned_;  // the nodes of its current commit, and of the last one given up
  bool misbehaves_ = true;
};

}  // namespace warren::simulation
