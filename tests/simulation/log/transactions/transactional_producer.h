// TransactionalProducer: a Kafka producer with a transactional id, and one request at a time. It
// repeats a slow request through another node, while the first copy may still arrive. It also
// aborts, pauses beyond its timeout, and restarts with either generation of the protocol.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

#include "tests/simulation/log/transactions/isolation_checker.h"
#include "tests/simulation/log/transactions/producer_connection.h"

namespace warren::simulation {

class TransactionalProducer {
 public:
  TransactionalProducer(World& world, IsolationChecker& checker, std::size_t id)
      : world_(world), checker_(checker), id_(id) {}

  // `process` is the node to connect to, if necessary. REQUIRES: it knows both topics.
  void step(Process& process);
  // From now on it only commits, and none of its requests is delayed.
  void behave() { misbehaves_ = false; }
  void disconnect();

 private:
  using Kind = ProducerRequest::Kind;

  void plan_transaction();
  // Gives up the transaction, which may have writes without a response.
  void give_up();
  void send(Process& process);
  void delay(const std::weak_ptr<ProducerConnection>& connection, const ProducerRequest& request);
  void on_success(const ProducerRequest& request, const kafka::TransactionOutcome& outcome);
  void on_error(Kind kind, kafka::ErrorCode error);

  World& world_;
  IsolationChecker& checker_;
  const std::size_t id_;
  // To its transaction coordinator, and to the leader of its partitions and its group.
  std::array<std::weak_ptr<ProducerConnection>, 2> connections_;
  std::deque<ProducerRequest> planned_{ProducerRequest{Kind::start}};
  std::optional<BootTime> gives_up_at_;  // set while the first planned request is under way
  BootTime paused_until_{};
  kafka::ProducerEpoch producer_;
  std::array<std::uint32_t, IsolationChecker::streams> sequences_{};
  std::uint64_t instance_ = 0, earlier_instance_ = 0;
  bool has_epoch_per_transaction_ = false, misbehaves_ = true;
};

}  // namespace warren::simulation
