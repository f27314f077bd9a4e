// Resolver: computes the verdicts on a batch from state that only the leader has: which publishes a
// full queue rejects, which settles are stale, and which messages a purge keeps. Every replica
// applies the batch according to these verdicts. Owned by EntryBuilder; pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "broker/queue/dispatch/dispatcher.h"
#include "broker/queue_group/leader/entries_in_flight.h"
#include "broker/queue_group/leader/producer_shares.h"
#include "broker/queue_group/leader/reconciler.h"

namespace warren::queue_group {

class Resolver {
 public:
  Resolver(const queue::Machine& machine, queue::Dispatcher& dispatcher, Reconciler& reconciler,
           EntriesInFlight& in_flight)
      : machine_(machine),
        dispatcher_(dispatcher),
        reconciler_(reconciler),
        in_flight_(in_flight) {}

  // Adds to `entry` the creation of any queue that the batch is the first to use. The entry's stamp
  // must be the current time.
  Verdicts resolve(SessionId session, const DecodedBatch& batch, QueueEntry& entry);
  // Call once the entry has all its batches. Adds the dispatch marks that let waiting consumers
  // receive its messages as soon as it commits.
  void plan_marks(QueueEntry& entry);

 private:
  bool is_full(QueueId queue, const queue::Publish& publish, QueueEntry& entry);
  bool is_index_full(QueueId stream, std::uint64_t max_keys, const queue::Publish& publish);
  bool is_compacted_topic_full(QueueId stream, const queue::Publish& publish);
  std::optional<std::uint64_t> compacted_limit(QueueId stream);
  void on_step(const queue::TransactionStep& step, bool is_refused);

  const queue::Machine& machine_;
  queue::Dispatcher& dispatcher_;
  Reconciler& reconciler_;
  EntriesInFlight& in_flight_;
  ProducerShares shares_{machine_.sequenced_producers(), in_flight_};
  // Messages that the next entry enqueues.
  std::map<std::pair<QueueId, queue::LevelNumber>, std::uint64_t> enqueued_;
  // Set within a transaction's work: `enqueued_` before it.
  std::optional<decltype(enqueued_)> before_transaction_;
  bool verdict_refuses_all_ = false;  // within work that allows no partial result
  // Results of catalog::compacted_topic_limit(), and the catalog that they are from.
  std::map<QueueId, std::optional<std::uint64_t>> compacted_limits_;
  CatalogIndex limits_at_;
};

}  // namespace warren::queue_group
