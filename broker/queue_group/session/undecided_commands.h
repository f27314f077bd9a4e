// UndecidedCommands: the commands that a QueueSession owes an outcome, in order: first those in
// batches, then those that are in none yet. Who waits for one may be answered before it is decided;
// the command stays, since it may be committed and nothing may overtake it. Pure: its client's
// reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/queue/client_command.h"

namespace warren::queue_group {

struct UndecidedCommand {
  queue::Origin origin;
  BootTime deadline{};  // publishes; zero: none
  std::uint32_t bytes = 0;
  bool is_content = false;  // a publish, or a part of a large body
  bool is_commit = false;   // of a prepared message, which only who has it can confirm
  bool told = false;        // answered, or nobody waits: its true outcome is dropped
  bool with_next = false;   // goes in the batch of the one behind it

  // Of queues that are gone, or out of reach.
  queue::CommandOutcome outcome_without_host() const {
    return {origin,
            {is_commit ? queue::OutcomeCode::not_prepared : queue::OutcomeCode::queue_gone, 0}};
  }
};

class UndecidedCommands {
 public:
  void add(const UndecidedCommand& command) { unsent_.push_back(command); }
  // Of those that are in no batch yet.
  const UndecidedCommand& unsent(std::size_t position) const { return unsent_[position]; }

  // The oldest `count` of these are a batch now.
  void send(BatchNumber number, std::size_t count, BootTime now);
  // REQUIRES: the oldest batch.
  std::vector<UndecidedCommand> take_batch(BatchNumber number, BootTime now);
  std::vector<UndecidedCommand> take_unsent();
  std::optional<BootTime> oldest_batch_made() const;
  // The time that the quickest of the recent batches took. Nothing before the first outcome.
  std::optional<BootTime> quickest_commit() const { return quickest_commit_; }

  // What to answer now, though nothing is decided: to those whose deadline has passed; to whoever
  // waits for content, without the host.
  std::vector<queue::CommandOutcome> take_due(BootTime now);
  std::vector<queue::CommandOutcome> take_content();

 private:
  using Commands = std::vector<UndecidedCommand>;
  struct Batch {
    BatchNumber number;
    BootTime made{};
    Commands commands;
    std::size_t undue = 0;  // commands before have timed out or have no deadline
  };

  static void take_due(Commands& commands, std::size_t& undue, BootTime now,
                       std::vector<queue::CommandOutcome>& due);
  static void take_content(Commands& commands, std::vector<queue::CommandOutcome>& answered);

  std::deque<Batch> sent_;
  Commands unsent_;
  std::size_t unsent_undue_ = 0;
  std::optional<BootTime> quickest_commit_;
};

}  // namespace warren::queue_group
