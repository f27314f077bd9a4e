#include "broker/queue/dispatch/consumer_takeover.h"

#include <cstddef>

#include "broker/queue/dispatch/dispatch_context.h"

namespace warren::queue {

void ConsumerTakeover::on_consumer(SessionId session, const Consumer& consumer) {
  if (!consumer.fencing_epoch || context_.queues.is_gone(consumer.queue)) return;
  DispatchQueue& queue = context_.queues.at(consumer.queue);
  if (consumer.fencing_epoch <= queue.takeover.epoch_) return;
  queue.takeover.epoch_ = consumer.fencing_epoch;
  queue.takeover.session_ = session;
  for (std::size_t i = queue.consumers.size(); i > 0; --i) {
    ConsumerState& state = *queue.consumers.all()[i - 1];
    if (!queue.takeover.is_replaced(state.consumer)) continue;
    touches_.schedule_untouch(queue, state.session);
    admission_.evict(queue, state, ConsumeVerdict::exclusive_use);
  }
  checkouts_.requeue_orphans(queue);
}

}  // namespace warren::queue
