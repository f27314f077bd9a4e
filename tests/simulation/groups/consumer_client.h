// ConsumerClient: a member of a group of KIP-848. Like real clients, it sends only what has
// changed, unless its last request failed. It takes its time to release partitions, loses
// responses, and repeats requests through another node while the first copy may still arrive.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "broker/protocols/kafka/coordinator/coordinator.h"
#include "tests/simulation/process.h"

namespace warren::simulation {

inline constexpr const char* consumer_group = "consumers";
// All members name the first topic. Some have a pattern, which matches the second.
inline constexpr const char* named_topic = "named";
inline constexpr const char* matched_topic = "matched";
inline constexpr std::uint32_t consumer_session_ms = 2'500;

class ConsumerClient {
 public:
  // `on_assigned` runs when it has begun to use an assignment.
  ConsumerClient(World& world, bool is_static, std::function<void()> on_assigned);

  // `process` is the node to connect to, if necessary. REQUIRES: it knows both topics.
  void step(Process& process);
  // From now on it keeps its subscription, and neither pauses, restarts nor loses anything.
  void behave() { misbehaves_ = false; }
  // It leaves, and joins with a new id.
  void restart() { must_leave_ = true; }
  void disconnect();

  const std::string& id() const { return state_.member.id; }
  std::int32_t epoch() const { return state_.epoch; }
  const kafka::PartitionSet& owned() const { return *state_.owned; }
  bool has_pattern() const { return !state_.pattern->empty(); }

 private:
  using Heartbeat = kafka::group_action::Heartbeat;
  // Kept by its Process, so a crash destroys it.
  using Connection = std::optional<kafka::Coordinator>;

  void misbehave();
  void drop_partitions();
  void take_new_id();
  Heartbeat next_request();
  void delay(const Heartbeat& request);
  void on_response(const kafka::HeartbeatResult& result);
  void on_error(kafka::ErrorCode error);

  World& world_;
  const std::function<void()> on_assigned_;
  std::weak_ptr<Connection> connection_;
  Heartbeat state_;                // with all fields
  std::optional<Heartbeat> sent_;  // `state_` at its last request, unless that has failed
  kafka::PartitionSet assigned_;
  std::optional<BootTime> gives_up_at_;  // set while a request is under way
  BootTime paused_until_{}, releases_at_{};
  std::size_t undecided_joins_ = 0;  // with this id
  bool misbehaves_ = true, must_leave_ = false;
};

}  // namespace warren::simulation
