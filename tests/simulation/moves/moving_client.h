// MovingClient: one client that publishes to, and consumes from, queues that keep moving. It has
// one channel with confirms and one with transactions. Like the protocols' front ends, its
// consumers go on naming the group that they once looked up.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "broker/service/backend/groups.h"
#include "broker/service/transactions/commit_result.h"
#include "tests/simulation/clients/publishing_channel.h"
#include "tests/simulation/cluster.h"
#include "tests/simulation/moves/move_checker.h"

namespace warren::simulation {

using MovingQueueIds = std::array<QueueId, moving_kinds>;

class MovingClient final : private service::GroupSink {
 public:
  struct Commit {
    std::uint64_t publisher = 0;
    std::vector<std::pair<Key, QueueId>> messages;
    std::map<QueueId, GroupId> groups;  // at each queue's first message
    bool has_upload = false;
    bool keeps_ack = false;  // until its messages are routed
    std::optional<service::CommitState> told;
  };

  // REQUIRES: that reactor may route, and its catalog has all queues.
  MovingClient(Cluster& cluster, MoveChecker& checker, const MovingQueueIds& queues,
               Process& process, std::uint64_t reactor, std::uint64_t number);

  bool is_alive() const;
  void close();
  // Publishes something, or continues a large message.
  void publish();
  // Continues its large message, and commits its transaction.
  void finish_publishing();
  // If the next turn tells its reactor of a move, it publishes both before and after that.
  void publish_around_move(Process& process);
  // Settles some of the messages that it holds.
  void settle(bool is_draining);
  bool is_busy() const { return unconfirmed_ > 0 || transaction_ != TransactionState::none; }
  const std::deque<Commit>& commits() const { return commits_; }

 private:
  enum class TransactionState : std::uint8_t { none, open, committing };
  struct Upload {
    Key key;
    std::uint64_t parts = 0;
  };
  struct Holding {
    queue::Delivery delivery;
    std::size_t parts_read = 0;
    bool is_fetching = false, is_refused = false;
  };

  QueueId queue_of(MovingKind kind) const { return queues_[std::to_underlying(kind)]; }
  void consume(QueueId queue);
  void get(QueueId queue);
  Key next_key(Milliseconds delay = {});
  Publication make(const Key& key, const std::vector<QueueId>& queues) const;
  PublishingChannel::OnResult await_result(const Key& key, const std::vector<QueueId>& queues);
  void publish_to(const std::vector<QueueId>& queues);
  void publish_delayed();
  void continue_upload();
  void batch_around_move(Process& process, QueueId queue);
  void transact_around_move(Process& process, QueueId queue);
  void publish_in_transaction(const std::vector<QueueId>& queues, bool is_large);
  void commit(const std::optional<queue::Delivery>& acknowledged);
  void roll_back();
  void take(queue::Delivery delivery);
  void fetch(std::uint64_t number, Holding& holding);

  void on_outcomes(std::span<const queue::CommandOutcome>) override {}
  void on_deliveries(std::vector<queue::Delivery> deliveries) override;
  void on_consumer_cancelled(ConsumerNumber) override;
  void on_holdings_refused(QueueId queue, std::span<const queue::Held> held) override;

  Cluster& cluster_;
  World& world_;
  MoveChecker& checker_;
  const MovingQueueIds& queues_;
  const SessionId session_;
  service::Groups& groups_;
  const std::uint64_t publisher_;
  std::uint64_t key_;
  PublishingChannel channel_, transaction_channel_;
  const bool uses_tx_commit_;  // instead of named transactions
  std::map<QueueId, GroupId> consumer_groups_;
  std::uint64_t last_number_ = 0;  // of sequences and holdings
  std::size_t unconfirmed_ = 0;
  CatalogIndex announced_;       // the last catalog that publish_around_move() has seen
  std::vector<Key> repeatable_;  // confirmed by the deduplicating queue
  std::optional<Upload> upload_;
  std::map<std::uint64_t, Holding> held_;
  std::deque<Commit> commits_;
  TransactionState transaction_ = TransactionState::none;
};

}  // namespace warren::simulation
