// ProducerConnection: a node's side of one connection of a transactional producer. It passes each
// request to kafka::TransactionCoordinator, as Kafka's handlers do. Kept by its Process.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>

#include "broker/protocols/kafka/coordinator/transaction_coordinator.h"
#include "tests/simulation/clients/key.h"
#include "tests/simulation/process.h"

namespace warren::simulation {

inline constexpr const char* transactional_topic = "results";
inline constexpr const char* transactional_compacted_topic = "changelog";
inline constexpr const char* transactional_group = "processors";
inline constexpr std::uint32_t kafka_transaction_timeout_ms = 1'500;

// `index` is one of IsolationChecker::streams.
QueueId transactional_stream(const catalog::Snapshot& catalog, std::size_t index);

struct ProducerRequest {
  enum class Kind : std::uint8_t {
    start,   // InitProducerId of a new instance
    resume,  // InitProducerId with its epoch
    add_partition,
    produce,
    add_group,
    commit_offset,
    commit,
    abort,
    abort_as_operator
  };

  Kind kind = Kind::start;
  Key first{};  // its transaction, and the position of its first record
  std::size_t stream = 0;
  std::uint32_t records = 0, sequence = 0;
  std::size_t id = 0;
  kafka::ProducerEpoch producer{};
  bool has_epoch_per_transaction = false;
};

class ProducerConnection final : private service::GroupSink {
 public:
  // The value of a stored batch is its offset.
  using OnResponse = kafka::TransactionCoordinator::OnOutcome;

  // REQUIRES: the node knows both topics.
  static std::shared_ptr<ProducerConnection> open(World& world, Process& process);
  ProducerConnection(World& world, Process& process, std::uint64_t reactor);

  // REQUIRES: it is not closed, and no request is under way.
  void send(const ProducerRequest& request, const OnResponse& done);
  // No response follows.
  void close();
  bool must_close() const { return must_close_; }

 private:
  void submit_batch(const ProducerRequest& request, QueueId stream, const OnResponse& done);
  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override;
  void on_incarnation_lost() override { must_close_ = true; }

  World& world_;
  service::Groups& groups_;
  const std::uint64_t key_;
  std::optional<kafka::TransactionCoordinator> coordinator_;
  std::function<void(queue::Outcome)> on_batch_;
  std::uint64_t last_tag_ = 0;
  bool must_close_ = false;
};

}  // namespace warren::simulation
