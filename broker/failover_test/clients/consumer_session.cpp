#include "broker/failover_test/clients/consumer_session.h"

#include <utility>

#include "broker/failover_test/clients/message.h"

namespace warren::failover_test {

std::string consumer_tag(std::size_t node) {
  return fmt::format("node-{}", node + 1);
}

ConsumerSession::ConsumerSession(const Context& context, std::size_t node, Records& records,
                                 const Consumer& consumer)
    : Session(context, node,
              after_declaring(consumer.declaration,
                              {amqp::BasicQos{.prefetch_count = consumer.prefetch},
                               amqp::BasicConsume{.queue = consumer.declaration.queue,
                                                  .consumer_tag = consumer_tag(consumer.id.node)}}),
              context.load.heartbeat),
      records_(records),
      consumer_(consumer),
      ledger_number_(records.ledger.add_consumer()) {
  ++records.consumers[consumer.id.queue];
}

// A consumer cancels before it closes, so that it can acknowledge all that it has received.
void ConsumerSession::on_tick() {
  if (records_.is_finishing || state() == State::retiring) acknowledge_held();
  if (state() != State::retiring) return;
  if (!std::exchange(has_sent_cancel_, true))
    connection().send(amqp::BasicCancel{.consumer_tag = consumer_tag(consumer_.id.node)});
  if (is_cancelled_) begin_close();
}

void ConsumerSession::on_method(const amqp::Method& method) {
  if (const auto* delivery = std::get_if<amqp::BasicDeliver>(&method)) {
    arriving_tag_ = delivery->delivery_tag;
    arriving_is_redelivered_ = delivery->redelivered;
  } else if (std::holds_alternative<amqp::BasicCancelOk>(method)) {
    is_cancelled_ = true;
  } else if (std::holds_alternative<amqp::BasicCancel>(method)) {
    end("the broker cancelled the consumer");
  }
}

void ConsumerSession::on_body(std::string_view body) {
  if (const auto message = parse_body(body)) {
    records_.ledger.deliver(
        {message->id, consumer_.id.queue, ledger_number_, arriving_is_redelivered_});
    note_message(message->published);
  } else {
    records_.ledger.deliver_unreadable();
  }
  ++records_.deliveries;
  records_.last_delivery = context().now();
  records_.pauses.delivered(consumer_.id, records_.last_delivery);
  if (state() == State::closing) return;
  acknowledge_held();
  held_tag_ = arriving_tag_;
  if (consumer_.prefetch == 1) acknowledge_held();
}

void ConsumerSession::acknowledge_held() {
  if (const auto tag = std::exchange(held_tag_, std::nullopt))
    connection().send(amqp::BasicAck{.delivery_tag = *tag});
}

}  // namespace warren::failover_test
