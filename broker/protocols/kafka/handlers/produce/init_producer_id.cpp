// InitProducerId. Producer ids are random, so nodes need not coordinate, and a restored cluster
// repeats none.
#include <cstdint>
#include <functional>
#include <random>

#include "broker/protocols/kafka/codec/messages/produce.h"
#include "broker/protocols/kafka/handlers/handlers.h"
#include "broker/protocols/kafka/handlers/transactions/producer_requests.h"
#include "broker/service/audit/actions.h"
#include "broker/service/audit/audit_log.h"

namespace warren::kafka {

namespace {

constexpr Version first_init_with_producer_fenced = 4;

std::int64_t random_producer_id() {
  static thread_local std::random_device source;
  return std::uniform_int_distribution<std::int64_t>()(source);
}

void answer_init(const Call<InitProducerIdRequest>& call, TransactionOutcome outcome) {
  ConnectionTransactions& transactions = transactions_of(call.context());
  call.answer({.error = transactions.error_for(outcome.error, call.version(),
                                               first_init_with_producer_fenced),
               .producer_id = outcome.producer().id,
               .epoch = outcome.producer().epoch});
}

void send_init(const Call<InitProducerIdRequest>& call, ErrorCode error) {
  if (error != ErrorCode::none) return call.answer({.error = error});
  const InitProducerIdRequest& request = call.request();
  ConnectionContext& context = call.context();
  if ((request.producer_id == -1) != (request.epoch == -1))
    return call.answer({.error = ErrorCode::invalid_request});
  if (request.transaction_timeout_ms <= 0 ||
      Milliseconds(request.transaction_timeout_ms) > context.settings.kafka_transaction_max_timeout)
    return call.answer({.error = ErrorCode::invalid_transaction_timeout});
  const Milliseconds retention = context.settings.kafka_transactional_id_retention;
  transaction_action::Init init{random_producer_id(),
                                static_cast<std::uint32_t>(request.transaction_timeout_ms),
                                static_cast<std::uint64_t>(retention.count())};
  if (request.producer_id != -1) init.present = {request.producer_id, request.epoch};
  // Kafka's forceTerminateTransaction cannot be told from a producer that starts.
  const auto audit = [call] {
    if (call.request().producer_id != -1) return;
    service::log_audit(
        call.context().client.actor(),
        service::name_in_vhost("abort Kafka transaction", *call.request().transactional_id,
                               call.context().vhost()),
        "done, by starting a producer with its id");
  };
  transactions_of(context).coordinator().init(
      group_key(context.catalog(), context.vhost(), *request.transactional_id), init,
      call.guard(std::bind_front(answer_init, call)), call.guard(audit));
}

}  // namespace

// Without a transactional id, a producer that names its present id gets a new one, as in Kafka.
void handle(const Call<InitProducerIdRequest>& call) {
  const auto& id = call.request().transactional_id;
  if (!id) return call.answer({.producer_id = random_producer_id(), .epoch = 0});
  check_transactional_id(call.context(), *id, call.guard(std::bind_front(send_init, call)));
}

}  // namespace warren::kafka
