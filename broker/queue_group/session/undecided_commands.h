// UndecidedCommands: the commands that a QueueSession owes an outcome, in order: first those in
// batches, then those that are in none yet. Who waits for one may be answered before it is decided;
// the command stays, since it may be committed and nothing may overtake it. Pure: its client's
// reactor.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/queue/client_command.h"

namespace warren::queue_group {

struct UndecidedCommand {
  queue::Origin origin;
  BootTime deadline{};  // publishes; zero: none
  std::uint32_t bytes = 0;
  std::uint32_t held_bytes = 0;   // its memory, once its host has been unreachable
  std::uint32_t needs_marks = 0;  // see HeldQueues::recorded()
  bool is_content = false;   // may be answered without the host, like a publish or a part of a body
  bool is_held = false;      // has been answered in that way
  bool is_commit = false;    // of a prepared message, which only who has it can confirm
  bool needs_queue = false;  // see queue::Publish
  bool awaits_host = false;  // is held like other content, but is not answered without the host
  bool told = false;         // answered, or nobody waits: its true outcome is dropped
  bool with_next = false;    // goes in the batch of the one behind it

  // Of queues that are gone.
  queue::Outcome outcome_without_host() const {
    return {is_commit ? queue::OutcomeCode::not_prepared : queue::OutcomeCode::queue_gone, 0};
  }
};

class UndecidedCommands {
 public:
  void add(const UndecidedCommand& command) { unsent_.push_back(command); }
  // Of those that are in no batch yet.
  const UndecidedCommand& unsent(std::size_t position) const { return unsent_[position]; }

  // To change or remove some of them.
  std::vector<UndecidedCommand>& edit_unsent() { return unsent_; }
  void on_unsent_removed(std::size_t first) { unsent_undue_ = std::min(unsent_undue_, first); }

  // The oldest `count` of these are a batch now.
  void send(BatchNumber number, std::size_t count, Bytes payload, BootTime now);
  // Calls `visit` with the payload and the commands of each batch, the oldest first.
  void for_each_batch(const auto& visit) {
    for (Batch& batch : sent_)
      visit(batch.payload, batch.commands);
  }
  const Bytes& oldest_payload() const { return sent_.front().payload; }
  // REQUIRES: the oldest batch.
  std::vector<UndecidedCommand> take_batch(BatchNumber number, BootTime now);
  std::vector<UndecidedCommand> take_unsent();
  std::optional<BootTime> oldest_batch_made() const;
  // The time that the quickest of the recent batches took. Nothing before the first outcome.
  std::optional<BootTime> quickest_commit() const { return quickest_commit_; }

  // What to answer now to those whose deadline has passed, though nothing is decided.
  std::vector<queue::CommandOutcome> take_due(BootTime now);

 private:
  using Commands = std::vector<UndecidedCommand>;
  struct Batch {
    BatchNumber number;
    BootTime made{};
    Bytes payload;
    Commands commands;
    std::size_t undue = 0;  // commands before have timed out or have no deadline
  };

  static void take_due(Commands& commands, std::size_t& undue, BootTime now,
                       std::vector<queue::CommandOutcome>& due);

  std::deque<Batch> sent_;
  Commands unsent_;
  std::size_t unsent_undue_ = 0;
  std::optional<BootTime> quickest_commit_;
};

}  // namespace warren::queue_group
