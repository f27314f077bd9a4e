// Producer ids are random, so nodes need not coordinate, and a restored cluster repeats none.
#include <cstdint>
#include <random>

#include "broker/protocols/kafka/codec/messages/produce.h"
#include "broker/protocols/kafka/handlers/handlers.h"

namespace warren::kafka {

// Without a transaction, a producer that names its present id gets a new one, as in Kafka.
void handle(const Call<InitProducerIdRequest>& call) {
  if (const auto& transaction = call.request().transactional_id)
    return call.answer({.error = transaction->empty()
                                     ? ErrorCode::invalid_request
                                     : ErrorCode::transactional_id_authorization_failed});
  static thread_local std::random_device source;
  call.answer({.producer_id = std::uniform_int_distribution<std::int64_t>()(source), .epoch = 0});
}

}  // namespace warren::kafka
