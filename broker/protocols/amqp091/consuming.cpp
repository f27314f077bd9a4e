#include "broker/protocols/amqp091/consuming.h"

#include <fmt/format.h>

namespace warren::amqp091 {

using queue::SettleKind;

// `global` as RabbitMQ reads it: false, each consumer that comes; true, the channel as a whole.
Result<void> Consuming::on(const amqp::BasicQos& method) {
  if (method.prefetch_size != 0)
    return fail(ReplyCode::not_implemented,
                fmt::format("prefetch_size!=0 ({})", method.prefetch_size));
  if (method.global)
    subscriber().share_prefetch(method.prefetch_count);
  else
    subscriber().set_prefetch(method.prefetch_count);
  answers_.write(amqp::BasicQosOk{});
  return {};
}

Result<void> Consuming::on(const amqp::BasicConsume& method) {
  const service::Subscription wanted{defining_.queue_named(method.queue), method.consumer_tag,
                                     method.no_ack, method.exclusive, method.arguments};
  return subscriber().subscribe(wanted, [this, no_wait = method.no_wait](const std::string& tag) {
    answers_.write(amqp::BasicConsumeOk{tag}, no_wait);
  });
}

Result<void> Consuming::on(const amqp::BasicCancel& method) {
  return subscriber().cancel(
      method.consumer_tag,
      answers_.later(amqp::BasicCancelOk{method.consumer_tag}, method.no_wait));
}

Result<void> Consuming::on(const amqp::BasicGet& method) {
  return subscriber().get(defining_.queue_named(method.queue), method.no_ack, [this](bool found) {
    if (!found) answers_.write(amqp::BasicGetEmpty{});
  });
}

Result<void> Consuming::on(const amqp::BasicAck& method) {
  return subscriber().settle(DeliveryTag(method.delivery_tag), method.multiple, SettleKind::ack);
}

Result<void> Consuming::on(const amqp::BasicNack& method) {
  return subscriber().settle(DeliveryTag(method.delivery_tag), method.multiple,
                             method.requeue ? SettleKind::requeue_nack : SettleKind::reject);
}

Result<void> Consuming::on(const amqp::BasicReject& method) {
  return subscriber().settle(DeliveryTag(method.delivery_tag), false,
                             method.requeue ? SettleKind::requeue_reject : SettleKind::reject);
}

Result<void> Consuming::on(const amqp::BasicRecover& method) {
  if (!method.requeue) return fail(ReplyCode::not_implemented, "requeue=false");
  return subscriber().recover(answers_.later(amqp::BasicRecoverOk{}));
}

Result<void> Consuming::on(const amqp::BasicRecoverAsync& method) {
  if (!method.requeue) return fail(ReplyCode::not_implemented, "requeue=false");
  subscriber().recover();
  return {};
}

void Consuming::deliver(const service::Handout& handout) {
  const queue::Delivery& delivery = handout.delivery;
  const queue::Content& content = delivery.content;
  if (handout.ready_left)
    answers_.write(amqp::BasicGetOk{handout.tag.value, delivery.redelivered, content.exchange,
                                    content.routing_key, to_count(*handout.ready_left)});
  else
    answers_.write(amqp::BasicDeliver{handout.consumer, handout.tag.value, delivery.redelivered,
                                      content.exchange, content.routing_key});
  const auto& [output, channel] = answers_;
  if (delivery.parts.empty()) return output.content(channel, handout.properties, {}, content);
  std::uint64_t size = content.body.size();
  for (const queue::BodyPart& part : delivery.parts)
    size += part.size;
  output.bodies().writer(channel).content_header(channel, handout.properties, size);
  output.bodies().begin(channel);
}

std::uint64_t Consuming::written_octets() const {
  return answers_.output.sent_octets() + answers_.output.size();
}

void Consuming::on_cancelled(const std::string& consumer) {
  if (hears_cancels_) answers_.write(amqp::BasicCancel{consumer, true});
}

}  // namespace warren::amqp091
