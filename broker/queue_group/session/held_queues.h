// HeldQueues: the transient queues of one host that depend on this node, because it holds confirmed
// messages for them or has lost some. SessionCommands adds the queues, and a HoldRecorder brings
// them into the catalog. A part of SessionCommands; pure.
// docs/internals/decisions/0019-hosts-out-of-reach.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/client_command.h"

namespace warren::queue_group {

// The outcome of a command that this node holds: its queues either get it or are deleted.
constexpr queue::Outcome held_outcome{queue::OutcomeCode::ok, std::uint64_t{1} << 62};

class HeldQueues {
 public:
  enum class Cause : std::uint8_t { overflow, refusal };
  struct Loss {
    QueueId queue;
    Cause cause = Cause::overflow;
  };

  void add(std::span<const QueueId> queues) {
    for (const QueueId queue : queues)
      if (known_.insert(queue).second) queues_.push_back(queue);
  }
  const std::vector<QueueId>& queues() const { return queues_; }  // in the order of add()

  // The catalog has marks for this many of the first queues.
  std::size_t recorded() const { return recorded_; }
  void set_recorded(std::size_t count) { recorded_ = count; }
  bool is_recorded() const { return recorded_ == queues_.size(); }

  // The queue lacks a confirmed message. It must get no later one, and must be deleted.
  void lose(QueueId queue, Cause cause) {
    if (lost_.insert(queue).second) new_losses_.push_back({queue, cause});
  }
  const std::set<QueueId>& lost() const { return lost_; }
  std::vector<Loss> take_new_losses() { return std::exchange(new_losses_, {}); }

  // At least one of these queues was full, and has refused a held message.
  void add_refusal(std::vector<QueueId> queues) { refusals_.insert(std::move(queues)); }
  std::set<std::vector<QueueId>> take_refusals() { return std::exchange(refusals_, {}); }

 private:
  std::vector<QueueId> queues_;
  std::set<QueueId> known_, lost_;
  std::size_t recorded_ = 0;
  std::vector<Loss> new_losses_;
  std::set<std::vector<QueueId>> refusals_;
};

}  // namespace warren::queue_group
