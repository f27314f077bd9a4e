// MovingClient: one connection that publishes to, and consumes from, queues that keep moving. Like
// the protocols' front ends, it goes on naming the group that it once looked up for a queue.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "broker/service/backend/groups.h"
#include "broker/service/transactions/commit_result.h"
#include "tests/simulation/cluster.h"
#include "tests/simulation/moves/move_checker.h"

namespace warren::simulation {

using MovingQueueIds = std::array<QueueId, moving_kinds>;

class MovingClient final : private service::GroupSink {
 public:
  struct Commit {
    Key key;
    std::vector<QueueId> queues;
    std::optional<service::CommitState> told;
  };

  // REQUIRES: that reactor may route, and its catalog has all queues.
  MovingClient(Cluster& cluster, MoveChecker& checker, const MovingQueueIds& queues,
               Process& process, std::uint64_t reactor, std::uint64_t number);

  bool is_alive() const;
  void close();
  // Publishes something, or continues a large message.
  void publish();
  void finish_upload() {
    if (upload_) continue_upload();
  }
  // Settles some of the messages that it holds.
  void settle(bool is_draining);
  bool is_busy() const { return upload_ || !published_.empty() || is_committing_; }
  const std::deque<Commit>& commits() const { return commits_; }

 private:
  struct Publication {
    Key key;
    GroupId group;
    std::vector<QueueId> queues;
  };
  struct Upload {
    Publication message;
    std::uint64_t parts = 0, bytes = 0;
  };
  struct Holding {
    queue::Delivery delivery;
    std::size_t parts_read = 0;
    bool is_fetching = false, is_refused = false;
  };

  QueueId queue_of(MovingKind kind) const { return queues_[std::to_underlying(kind)]; }
  void look_up();
  void consume(QueueId queue);
  void get(QueueId queue);
  Key next_key(Milliseconds delay = {});
  queue::Publish make_publish(const Publication& message);
  void send(const Publication& message, queue::Publish publish);
  void publish_to(const std::vector<QueueId>& queues);
  void publish_delayed();
  void continue_upload();
  void commit(std::optional<queue::Delivery> acknowledged);
  void take(queue::Delivery delivery);
  void fetch(std::uint64_t number, Holding& holding);

  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override;
  void on_deliveries(std::vector<queue::Delivery> deliveries) override;
  void on_consumer_cancelled(ConsumerNumber) override;
  void on_holdings_refused(QueueId queue, std::span<const queue::Held> held) override;

  Cluster& cluster_;
  World& world_;
  MoveChecker& checker_;
  const MovingQueueIds& queues_;
  const SessionId session_;
  service::Groups& groups_;
  service::Definitions& definitions_;
  const std::uint64_t publisher_;
  std::uint64_t key_;
  std::map<QueueId, GroupId> routes_, consumer_groups_;
  std::uint64_t last_number_ = 0;                   // of sequences, tags and holdings
  std::map<std::uint64_t, Publication> published_;  // without an outcome, by tag
  std::vector<Key> repeatable_;                     // confirmed by the deduplicating queue
  std::optional<Upload> upload_;
  std::map<std::uint64_t, Holding> held_;
  std::deque<Commit> commits_;
  bool is_committing_ = false;
};

}  // namespace warren::simulation
