// MoveChecker: follows the messages of queues that move between groups. The other checkers know a
// message by its group and id, which a move changes; this one knows it by its publisher's key. It
// sees what the logs settle and what clients receive. One for a run.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "broker/queue_group/queue_state.h"
#include "tests/simulation/checkers/ledger_checker.h"
#include "tests/simulation/clients/key.h"
#include "tests/simulation/world.h"

namespace warren::simulation {

enum class MovingKind : std::uint8_t {
  deduplicating,  // also gets large bodies
  priorities,
  single_active,
  counting,  // a quorum queue, whose consumers return messages with annotations
  ordered,   // by routing key
  delaying,
  expiring,  // has no consumers, and dead-letters to `burying`
  burying,
};
constexpr std::size_t moving_kinds = 8;
constexpr Milliseconds moving_ttl{3000};

class MoveChecker {
 public:
  explicit MoveChecker(World& world) : world_(world) {}

  void add_queue(QueueId queue, MovingKind kind) { kinds_[queue] = kind; }
  bool follows(QueueId queue) const { return kinds_.contains(queue); }

  // --- Clients.
  void on_published(const Key& key, Milliseconds delay) { sent_[key] = {world_.now(), delay}; }
  void on_confirmed(const Key& key, QueueId queue) { confirmed_.emplace(queue, key); }
  void on_delivery(std::uint64_t connection, const queue::Delivery& delivery);
  // The consumer rejects the message with requeue, and annotates it.
  void on_returned(const Key& key, QueueId queue) { ++seen_[{queue, key}].returns; }
  // A violation only if nothing has gone wrong in the run.
  void expect_only_after_faults(const std::string& what);

  // --- Groups. Removes the effects that concern the queues that it follows.
  void on_applied(GroupId group, queue_group::QueueApplied& applied);
  // The order in which a queue's messages with one routing key are handed out.
  void on_handout(const queue::Machine& leader, const queue::Delivery& delivery);

  bool was_settled(const Key& key, QueueId queue) const { return settled_.contains({queue, key}); }
  // After the queues are drained.
  void at_end();
  // None for a queue in which a dead letter may have arrived twice, or that it does not follow.
  std::optional<CountedMessages> counted(QueueId queue) const;

 private:
  using Copy = std::pair<QueueId, Key>;
  using Place = std::pair<GroupId, MessageId>;
  struct Sent {
    BootTime at{0};
    Milliseconds delay{0};
  };
  struct Seen {
    std::uint32_t deliveries = 0, unflagged = 0, returns = 0;
  };

  void on_settled(GroupId group, const queue::MessageRef& ref, bool has_died);
  void check_position(const Copy& copy, Ordinal ordinal);
  void check_time(const Copy& copy, Milliseconds wait, const char* what);
  void check_calm_delivery(std::uint64_t connection, const queue::Delivery& delivery, Seen seen);
  void violation(const Copy& copy, const std::string& what);

  World& world_;
  std::map<QueueId, MovingKind> kinds_;
  std::map<Key, Sent> sent_;
  std::set<Copy> confirmed_;
  std::map<Place, Key> keys_;
  std::map<Copy, Place> settled_;
  std::set<Copy> expired_;
  std::map<Copy, Seen> seen_;
  // By queue, publisher and priority level: the ordinal of each sequence number.
  std::map<std::tuple<QueueId, std::uint64_t, std::uint8_t>, std::map<std::uint64_t, Ordinal>>
      positions_;
  // By connection, queue, publisher and priority: the last sequence number without a flag.
  std::map<std::tuple<std::uint64_t, QueueId, std::uint64_t, std::uint8_t>, std::uint64_t> firsts_;
  std::map<QueueId, std::uint64_t> active_;  // the connection that a single active consumer has
};

}  // namespace warren::simulation
