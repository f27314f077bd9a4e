// TransferState: what the parts of a QueueTransfer share. Owned by that QueueTransfer; one thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>

#include "broker/migration/amqp10/read_planner.h"
#include "broker/migration/queue_transfer.h"
#include "broker/shovel/transfer_engine.h"

namespace warren::migration {

namespace asio = boost::asio;
using shovel::inspect_queue;
using shovel::QueueStatus;
using shovel::TransferEngine;
using shovel::TransferRequest;
using shovel::TransferResult;

// A refusal of this length may be a failover at the destination.
inline constexpr std::chrono::seconds brief_refusal{3};

// The work on one queue in one round.
struct Task {
  Queue queue;
  std::uint64_t messages = 0;
  std::uint64_t consumers = 0;  // the source's own
  Verify verify = Verify::no;
  std::uint64_t length = 0;  // for streams
  bool is_saved = false;     // the messages come from SavedMessages

  // A probe requests a message from an empty queue. Only a queue with a leader can respond.
  bool is_probe() const { return !queue.stream && messages == 0; }
};

// It is kept from one round to the next.
struct QueueState {
  std::uint64_t moved = 0;
  int empty_reads = 0;
  std::string obstacle;  // why its next message cannot move
  Protocol preview_protocol = Protocol::amqp091;
  shovel::Clock::time_point next_renewal;  // of its expiry at a RabbitMQ
  bool deferred = false, failed = false;
  bool is_unreadable = false;    // for streams
  bool is_full = false;          // a parked worker waits for room in it
  bool lost_while_full = false;  // that worker lost a connection
  bool stays_full = false;  // it is a full drop-head queue without consumers at the destination
};

// For messages: "queue 'q' in vhost '/'".
std::string name_of(const Queue& queue);
bool is_gone(const QueueStatus& status);

struct TransferState {
  QueueState& of(const Queue& queue) { return queues[name_of(queue)]; }
  LedgerRow& row_of(const Queue& queue) { return ledger[{queue.vhost, queue.name}]; }

  bool has_links() const;
  // Cancelling the consumer of an auto-delete queue deletes it, and AMQP 1.0 has no basic.get.
  bool uses_link(const Queue& queue) const;
  // A stream stores every message in the form of AMQP 1.0.
  bool is_read_twice(const Queue& queue) const;
  bool is_read_over_mqtt(const Queue& queue) const;
  // Why the queue is not read while it has consumers at the source, or an empty string.
  std::string_view reason_to_wait(const Queue& queue) const;

  void skip_queue(const Queue& queue, const std::string& reason);
  void add_discrepancy(const Queue& queue, Discrepancy found);
  void add_left_behind(const Queue& queue, std::uint64_t messages, const Discrepancy& cause);
  void add_unreadable_stream(const Queue& stream);

  QueueTransfer::Options options;
  Checkpoint& checkpoint;
  Ledger& ledger;
  SavedMessages& saved;
  DestinationRoom& room;
  Progress progress;
  bool stopped = false, after_cutover = false;
  std::map<std::string, QueueState> queues;  // by name_of()
  RoundResult result;                        // of the current round
};

}  // namespace warren::migration
