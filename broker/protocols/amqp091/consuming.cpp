#include "broker/protocols/amqp091/consuming.h"

#include <fmt/format.h>
#include "broker/amqp_codec/native_frames.h"

namespace warren::amqp091 {

using queue::SettleKind;

// `global` has RabbitMQ's meaning: false applies to each new consumer, true to the whole channel.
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
  const service::Subscription wanted{topology_.queue_named(method.queue), method.consumer_tag,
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
  return subscriber().get(topology_.queue_named(method.queue), method.no_ack, [this](bool found) {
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

void Consuming::deliver(const service::OutgoingMessage& outgoing) {
  const queue::Delivery& delivery = outgoing.delivery;
  const queue::Content& content = delivery.content;
  if (outgoing.ready_left)
    answers_.write(amqp::BasicGetOk{outgoing.tag.value, delivery.redelivered, content.exchange,
                                    content.routing_key, to_count(*outgoing.ready_left)});
  else
    answers_.write(amqp::BasicDeliver{outgoing.consumer, outgoing.tag.value, delivery.redelivered,
                                      content.exchange, content.routing_key});
  const auto& [output, channel] = answers_;
  if (!content.native.empty() && output.has_native_frames())
    amqp::write_native_frames(output.bodies().writer(channel), channel, content.native);
  if (delivery.parts.empty()) {
    output.content(channel, outgoing.properties, {}, content);
  } else {
    std::uint64_t size = content.body.size();
    for (const queue::BodyPart& part : delivery.parts)
      size += part.size;
    output.bodies().writer(channel).content_header(channel, outgoing.properties, size);
    output.bodies().begin(channel);
  }
  if (!outgoing.ready_left) output.mark_delivered();
}

std::uint64_t Consuming::written_bytes() const {
  return answers_.output.sent_bytes() + answers_.output.size();
}

void Consuming::on_cancelled(const std::string& consumer) {
  if (hears_cancels_) answers_.write(amqp::BasicCancel{consumer, true});
}

}  // namespace warren::amqp091
