// Large bodies that are read from a stream.
#include <utility>

#include "broker/protocols/amqp091/channel_inline.h"

namespace warren::amqp091 {

void Channel::hold_body(const Consumer& consumer, const queue::Delivery& delivery) {
  const Hub& hub = connection_.hub();
  queue::Delivery waiting = delivery;
  waiting.content = queue::own_copy(delivery.content);
  const std::uint32_t number = ++last_upload_;
  const queue::Hold command{{key_, origin_tag(CommandKind::hold, number)},
                            queue::upload_of(key_, number),
                            delivery.queue,
                            delivery.held.message};
  body_hold_.ask(connection_.batch(), command, consumer.group, std::move(waiting),
                 hub.reactor.now() + hub.settings.body_hold_timeout);
  connection_.touch();
}

// Gone before it was kept: the reader goes on with the next, as behind all that retention dropped.
// A group that cannot say keeps nothing, and the body is sent all the same.
void Channel::on_hold(std::uint32_t number, queue::OutcomeCode code) {
  if (!body_hold_.waits_for(queue::upload_of(key_, number))) return;
  body_hold_.answered(withheld_);
  const queue::Delivery delivery = std::move(withheld_.front());
  withheld_.pop_front();
  const auto found = by_number_.find(delivery.consumer);
  const bool gone = code == queue::OutcomeCode::rejected || code == queue::OutcomeCode::queue_gone;
  if (found != by_number_.end() && !gone) return deliver(*found->second, delivery);
  body_hold_.drop(connection_.batch(), {key_, origin_tag(CommandKind::settled)});
  if (found != by_number_.end()) {
    const Consumer& consumer = *found->second;
    reports_.add({consumer.group, consumer.number}, 0, connection_.appended_octets());
    connection_.batch().acknowledge(consumer.group, consumer.number, *delivery.offset, true);
  }
  connection_.touch();
  deliver_withheld();
}

}  // namespace warren::amqp091
