// Resolver: decides the verdicts on a batch, by what only the leader knows: which queue is full and
// refuses a publish, which settle is stale, what a purge spares. Every replica applies by them.
// Owned by EntryBuilder; pure.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "broker/queue/dispatcher.h"
#include "broker/queue_group/entries_in_flight.h"
#include "broker/queue_group/reconciler.h"

namespace warren::queue_group {

class Resolver {
 public:
  Resolver(const queue::Machine& machine, queue::Dispatcher& dispatcher, Reconciler& reconciler,
           EntriesInFlight& in_flight)
      : machine_(machine),
        dispatcher_(dispatcher),
        reconciler_(reconciler),
        in_flight_(in_flight) {}

  // The queues that the batch is first to use are created in `entry`, whose stamp is the time now.
  Verdicts resolve(SessionId session, const DecodedBatch& batch, QueueEntry& entry);
  // Once the entry has all its batches: so waiting consumers get its messages as soon as it
  // commits.
  void plan_marks(QueueEntry& entry);

 private:
  bool is_full(QueueId queue, const queue::Publish& publish, QueueEntry& entry);

  const queue::Machine& machine_;
  queue::Dispatcher& dispatcher_;
  Reconciler& reconciler_;
  EntriesInFlight& in_flight_;
  std::map<std::pair<QueueId, queue::LevelNumber>, std::uint64_t> enqueued_;  // by the next entry
};

}  // namespace warren::queue_group
