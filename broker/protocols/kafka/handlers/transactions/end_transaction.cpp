// EndTxn.
#include <functional>

#include "broker/protocols/kafka/codec/messages/transactions.h"
#include "broker/protocols/kafka/connection/handshake.h"
#include "broker/protocols/kafka/freeze_watch.h"
#include "broker/protocols/kafka/handlers/handlers.h"
#include "broker/protocols/kafka/handlers/transactions/producer_requests.h"

namespace warren::kafka {

namespace {

constexpr Version first_end_with_producer_fenced = 2, first_end_that_raises_epoch = 5;

void answer_end(const Call<EndTxnRequest>& call, TransactionOutcome outcome) {
  ConnectionTransactions& transactions = transactions_of(call.context());
  if (outcome.error == ErrorCode::coordinator_load_in_progress)
    transactions.on_answer(call.request().producer_id);
  call.answer({.error = transactions.error_for(outcome.error, call.version(),
                                               first_end_with_producer_fenced),
               .producer_id = outcome.producer().id,
               .epoch = outcome.producer().epoch});
}

// The request may be one that its client has given up, so the client should repeat it. kafkajs,
// which names no software, never does. Its request is trusted unless the node was frozen.
bool may_end_unseen_transaction(const ConnectionContext& context) {
  if (context.handshake->knows_software()) return false;
  const auto& watch = context.settings.node_parts.freeze_watch;
  return !watch || !watch->was_frozen(context.node().reactor().now());
}

void send_end(const Call<EndTxnRequest>& call, ErrorCode error) {
  if (error != ErrorCode::none) return call.answer({.error = error});
  ConnectionTransactions& transactions = transactions_of(call.context());
  const bool raises_epoch = call.version() >= first_end_that_raises_epoch;
  if (!raises_epoch && !transactions.follows_answer(call.request().producer_id))
    return call.answer({.error = ErrorCode::coordinator_load_in_progress});
  transactions.coordinator().end(
      producer_of(call.context(), call.request(), raises_epoch), call.request().commits,
      call.guard(std::bind_front(answer_end, call)),
      [&context = call.context()] { return may_end_unseen_transaction(context); });
}

}  // namespace

void handle(const Call<EndTxnRequest>& call) {
  check_transactional_id(call.context(), call.request().transactional_id,
                         call.guard(std::bind_front(send_end, call)));
}

}  // namespace warren::kafka
