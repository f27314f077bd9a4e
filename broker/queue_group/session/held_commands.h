// What SessionCommands must know about the commands that it holds for an unreachable host: their
// memory, which of them must wait for the host, which to give up, and which the host has refused.
// Pure functions. Each list of commands comes with their UndecidedCommands, in the same order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <span>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/client_command.h"
#include "broker/queue/transactions/transaction_id.h"
#include "broker/queue_group/session/held_queues.h"
#include "broker/queue_group/session/rejecting_queues.h"
#include "broker/queue_group/session/undecided_commands.h"

namespace warren::queue_group {

// Outside atomic transactions, a publish has a lower Origin::tag if no client is told that its
// message is stored. That applies to publishes without confirms, and to the broker's own writers.
constexpr std::uint64_t first_confirmed_tag = (std::uint64_t{2} << 61) + 1;

// The queues of a publish or of a part of its body. Empty for other commands.
std::span<const QueueId> targets_of(const queue::ClientCommand& command);
// Makes the command own its content, so that it does not keep other messages in memory.
void detach_content(queue::ClientCommand& command);
std::uint32_t held_size_of(const queue::ClientCommand& command);

// Sets `awaits_host` where an answer would promise a client that a queue takes a message which it
// may refuse. REQUIRES: the commands include each of their transactions from its begin step.
void await_rejecting_queues(std::span<const queue::ClientCommand> commands,
                            std::span<UndecidedCommand> undecided, RejectingQueues& rejecting);

// The queues to give up in order to free `needed` bytes, beginning with those that take the most.
// May free less.
std::vector<QueueId> choose_queues_to_lose(std::span<const queue::ClientCommand> commands,
                                           std::span<const UndecidedCommand> undecided,
                                           std::uint64_t needed);

struct DroppedCommand {
  UndecidedCommand undecided;
  queue::Outcome outcome;
};
struct Dropped {
  std::vector<DroppedCommand> commands;
  std::set<queue::TransactionId> transactions;
};
// Removes the lost queues from the commands at `first` and later, and then the commands and the
// prepared transactions that have nothing left to do.
Dropped drop_commands_for(const std::set<QueueId>& lost,
                          std::vector<queue::ClientCommand>& commands,
                          std::vector<UndecidedCommand>& undecided, std::size_t first);

// Tells `held` about the messages of a batch that were confirmed, and that the host has refused.
void report_refusals(std::span<const queue::ClientCommand> commands,
                     std::span<const UndecidedCommand> undecided,
                     std::span<const queue::Outcome> outcomes, HeldQueues& held);

}  // namespace warren::queue_group
