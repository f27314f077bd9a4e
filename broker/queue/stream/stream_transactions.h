// Opens, ends and lists the transactions of sequenced producers. These functions keep a stream's
// log::OpenTransactions consistent with its group's log::SequencedProducers. Pure.
// docs/internals/decisions/0068-transactions-in-partitions.md.
#pragma once

#include "broker/log/sequenced_producers.h"
#include "broker/log/transactions/transaction_payloads.h"
#include "broker/queue/client_command.h"
#include "broker/queue/state/queue_table.h"
#include "broker/queue/stream/stream_aborts.h"

namespace warren::queue {

Outcome open_transaction(const log::TransactionOpening& opening, QueueTable& queues,
                         log::SequencedProducers& producers, StreamAborts& aborts, Stamp now);

// Returns true if the transaction was open. The caller then stores the marker. Unless that has
// committed it, the caller must take a step of StreamAborts. REQUIRES: marker.is_marker().
bool end_transaction(const log::BatchHeader& marker, QueueRecord& record,
                     log::SequencedProducers& producers, Stamp now);

log::ProducerListing list_producers(log::ProducerQuery query, const QueueTable& queues,
                                    const log::SequencedProducers& producers, Stamp now);

}  // namespace warren::queue
