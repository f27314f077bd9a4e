#include "broker/protocols/amqp091/consuming.h"

#include <fmt/format.h>
#include <algorithm>
#include <optional>
#include <utility>
#include <vector>
#include "broker/amqp_codec/native_frames.h"
#include "broker/amqp_codec/properties.h"
#include "broker/amqp_codec/table.h"
#include "broker/runtime/log.h"

namespace warren::amqp091 {

using queue::SettleKind;

namespace {

// A content header cannot be split, and has 12 bytes before the properties. Every value takes at
// least one byte, so the values of small properties need not be counted.
bool fits_content_header(std::string_view properties, std::size_t frame_max) {
  return properties.size() + 12 + amqp::frame_overhead <= frame_max &&
         (properties.size() <= amqp::table_value_limit || amqp::scan_properties(properties));
}

// A publisher's own x-stream-offset must not pass for the stream's.
Result<std::string> without_delivery_headers(const queue::Delivery& delivery) {
  std::vector<amqp::HeaderEdit> edits;
  if (delivery.content.has_bcc) edits.push_back({"BCC", std::nullopt});
  if (delivery.offset) edits.push_back({"x-stream-offset", std::nullopt});
  return amqp::edit_headers(delivery.content.properties, edits);
}

}  // namespace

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

// Shovels and several clients accept a content header above their own frame size. So the message is
// always sent, and it loses the delivery's headers only if it could not be published with them.
void Consuming::deliver(const service::OutgoingMessage& outgoing) {
  const Output& output = answers_.output;
  if (fits_content_header(outgoing.properties, output.frame_max())) [[likely]]
    return write(outgoing, outgoing.properties);
  const std::size_t limit =
      std::max(output.frame_max(), client_.context().settings().head_bytes + amqp::frame_overhead);
  const bool is_publishable = fits_content_header(outgoing.properties, limit);
  const QueueId queue = outgoing.delivery.queue;
  if (!is_publishable)
    if (const auto stored = without_delivery_headers(outgoing.delivery);
        stored && fits_content_header(*stored, limit)) {
      warn_of_large_properties(queue, "It is sent without the headers that a delivery adds");
      return write(outgoing, *stored);
    }
  if (!is_publishable || !output.is_in_process())
    warn_of_large_properties(queue,
                             "If the client refuses it, raise frame_max or delete the message");
  write(outgoing, outgoing.properties);
}

void Consuming::warn_of_large_properties(QueueId id, std::string_view consequence) {
  const catalog::QueueInfo* queue = client_.context().catalog().queue(id);
  if (queue == nullptr || std::exchange(has_warned_, true)) return;
  runtime::log_warning(
      "the properties of a message in queue '{}' in vhost '{}' do not fit into a frame of "
      "connection {}. {}. This is logged once for each channel",
      queue->name, queue->vhost, client_.name(), consequence);
}

void Consuming::write(const service::OutgoingMessage& outgoing, std::string_view properties) {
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
    output.content(channel, properties, {}, content);
  } else {
    std::uint64_t size = content.body.size();
    for (const queue::BodyPart& part : delivery.parts)
      size += part.size;
    output.bodies().writer(channel).content_header(channel, properties, size);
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
