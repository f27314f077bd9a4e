#include "broker/service/deliverer.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>
#include "broker/catalog/arguments.h"
#include "broker/service/client_events.h"
#include "broker/service/placement.h"
#include "broker/service/trace.h"

namespace warren::service {

namespace {

queue::Delivery apart(queue::Delivery delivery) {
  delivery.content = queue::own_copy(delivery.content);
  return delivery;
}

// Quorum queues tell how often a message came back; the others count it too.
bool tells_deliveries(const catalog::Snapshot& catalog, QueueId id) {
  const catalog::QueueInfo* queue = catalog.queue(id);
  return queue != nullptr && catalog::queue_type_of(queue->arguments) == "quorum";
}

// With the headers that the queue adds, and without those that no consumer sees. As a rule nothing:
// the properties go as they are.
std::optional<std::string> shown_properties(const Broker& broker, const queue::Delivery& delivery) {
  std::vector<amqp::HeaderEdit> edits;
  const auto add = [&](std::string_view name, std::uint64_t value) {
    edits.push_back({name, amqp::FieldValue(static_cast<std::int64_t>(value))});
  };
  if (delivery.offset) {
    add("x-stream-offset", delivery.offset->value);
  } else if (delivery.redelivered && tells_deliveries(broker.catalog(), delivery.queue)) {
    // Nobody could count a delivery that was lost together with the queue's leader: once at least.
    add("x-acquired-count", std::max(delivery.acquired_count, 1u));
    if (delivery.delivery_count > 0) add("x-delivery-count", delivery.delivery_count);
  }
  if (delivery.content.has_bcc) edits.push_back({"BCC", std::nullopt});
  if (edits.empty()) return std::nullopt;
  Result<std::string> edited = amqp::edit_headers(delivery.content.properties, edits);
  if (!edited) return std::nullopt;
  return *std::move(edited);
}

metrics::Flow flow_of(const Handout& handout, bool no_ack) {
  using enum metrics::Flow;
  if (handout.ready_left) return no_ack ? get_no_ack : get;
  return no_ack ? deliver_no_ack : deliver;
}

}  // namespace

void Deliverer::take(std::span<queue::Delivery> deliveries) {
  const BootTime now = client_.broker().reactor().now();
  ConsumerWindows& windows = settler_.windows();
  const Consumer* consumer = nullptr;
  for (queue::Delivery& delivery : deliveries) {
    if (consumer == nullptr || consumer->number != delivery.consumer)
      consumer = consumers_.find(delivery.consumer);
    if (consumer == nullptr) {
      settler_.give_back(delivery);
      continue;
    }
    if (windows.turns_away(*consumer, delivery)) continue;
    if (consumer->counts()) windows.took(consumer->number);
    if (withheld_.empty() && client_.turn().may_deliver() && has_room()) {
      deliver(*consumer, delivery, now);
    } else {
      withheld_.push_back(std::move(delivery));
      ++uncopied_;
    }
  }
  copy_withheld();
  windows.tell();
}

void Deliverer::deliver_withheld() {
  if (withheld_.empty()) return;
  const BootTime now = client_.broker().reactor().now();
  // Messages go back at a cancel for want of room, not for want of a turn.
  const bool hurries = has_room() && std::ranges::any_of(consumers_.by_tag(), [](const auto& one) {
                         return one.second.cancelling;
                       });
  while (!withheld_.empty() && (hurries || client_.turn().may_deliver()) && has_room()) {
    const queue::Delivery delivery = std::move(withheld_.front());
    withheld_.pop_front();
    if (const Consumer* consumer = consumers_.find(delivery.consumer))
      deliver(*consumer, delivery, now);
    else
      settler_.give_back(delivery);
  }
  copy_withheld();
}

// A message that waits for the program may wait long, and must not keep its neighbours' buffer. One
// that only waits for the next turn may.
void Deliverer::copy_withheld() {
  uncopied_ = std::min(uncopied_, withheld_.size());
  if (uncopied_ == 0 || has_room()) return;
  for (auto at = withheld_.rbegin(); uncopied_ > 0; ++at, --uncopied_)
    at->content = queue::own_copy(at->content);
}

void Deliverer::resume() {
  paused_ = false;
  deliver_withheld();
}

void Deliverer::deliver(const Consumer& consumer, const queue::Delivery& delivery, BootTime now) {
  if (body_hold_.is_before(delivery)) return body_hold_.add(apart(delivery));
  if (BodyHold::is_needed(delivery) && !body_hold_.active())
    return hold_body(consumer, delivery, now);
  hand_out({.delivery = delivery, .consumer = consumer.tag}, consumer.group, consumer.no_ack, now);
  if (!consumer.no_ack)
    settler_.report_when_sent({consumer.group, consumer.number}, delivery.content.size(),
                              sink_.written_octets());
}

void Deliverer::take_got(const queue::GetReply& reply, GroupId group, bool no_ack) {
  hand_out({.delivery = *reply.delivery, .ready_left = reply.ready_left}, group, no_ack,
           client_.broker().reactor().now());
}

// As in RabbitMQ it has the next delivery's tag, which that delivery gets all the same.
bool Deliverer::take_reply(std::string_view consumer, const queue::Content& content) {
  if (!sink_.has_room()) return false;
  const queue::Delivery reply{.content = content};
  sink_.deliver({reply, content.properties, DeliveryTag(last_tag_.value + 1), consumer});
  return true;
}

void Deliverer::hand_out(Handout handout, GroupId group, bool no_ack, BootTime now) {
  const queue::Delivery& delivery = handout.delivery;
  if (!delivery.redelivered && is_placed_as_redelivered(delivery.content)) {
    queue::Delivery again = delivery;
    again.redelivered = true;
    return hand_out({again, {}, {}, handout.consumer, handout.ready_left}, group, no_ack, now);
  }
  const std::optional<std::string> edited = shown_properties(client_.broker(), delivery);
  handout.properties = edited ? std::string_view(*edited) : delivery.content.properties;
  handout.tag = ++last_tag_;
  if (const Trace trace(client_, order_); trace.is_on())
    trace.delivered(delivery, handout.properties);
  client_.turn().count_delivery();
  order_.books().count(flow_of(handout, no_ack), delivery.queue);
  if (delivery.redelivered) order_.books().count(metrics::Flow::redeliver, delivery.queue);
  if (!no_ack)
    settler_.unacked().add({.tag = handout.tag,
                            .group = group,
                            .queue = delivery.queue,
                            .held = delivery.held,
                            .consumer = delivery.consumer,
                            .at = now,
                            .offset = delivery.offset});
  sink_.deliver(handout);
  if (!delivery.parts.empty())
    send_parts(delivery, group, no_ack);
  else if (no_ack)
    settler_.ack_when_sent({sink_.written_octets(), group, delivery.queue, delivery.held});
}

void Deliverer::send_parts(const queue::Delivery& delivery, GroupId group, bool no_ack) {
  auto sent = [this, group, no_ack, queue = delivery.queue, held = delivery.held,
               of_stream = delivery.offset.has_value()] {
    if (of_stream) drop_hold();
    if (no_ack) settler_.ack_when_sent({sink_.written_octets(), group, queue, held});
    if (when_sent_) std::exchange(when_sent_, nullptr)();
    deliver_withheld();
    if (order_.is_open()) order_.sink().on_ready();
  };
  const Bytes tail(delivery.content.owner, delivery.content.body);
  client_.parts().send(order_.number(), {group, delivery.parts, tail, order_.life().guard(sent)});
}

void Deliverer::hold_body(const Consumer& consumer, const queue::Delivery& delivery, BootTime now) {
  const std::uint32_t number = order_.next_upload();
  const queue::Hold command{order_.origin(Purpose::hold, number),
                            queue::upload_of(order_.key(), number), delivery.queue,
                            delivery.held.message};
  body_hold_.ask(client_.batch(), command, consumer.group, apart(delivery),
                 now + client_.broker().settings().body_hold_timeout);
}

// Gone before it was kept: the reader goes on with the next, as behind all that retention dropped.
// A group that cannot say keeps nothing, and the body is sent all the same.
void Deliverer::on_hold(std::uint32_t number, queue::OutcomeCode code) {
  if (!body_hold_.waits_for(queue::upload_of(order_.key(), number))) return;
  body_hold_.answered(withheld_);
  const queue::Delivery delivery = std::move(withheld_.front());
  withheld_.pop_front();
  const Consumer* consumer = consumers_.find(delivery.consumer);
  const bool gone = code == queue::OutcomeCode::rejected || code == queue::OutcomeCode::queue_gone;
  if (consumer != nullptr && !gone)
    return deliver(*consumer, delivery, client_.broker().reactor().now());
  drop_hold();
  if (consumer != nullptr) {
    settler_.report_when_sent({consumer->group, consumer->number}, 0, sink_.written_octets());
    client_.batch().acknowledge(consumer->group, consumer->number, *delivery.offset, true);
  }
  deliver_withheld();
}

void Deliverer::end(const Consumer& consumer) {
  if (consumer.cancelling) deliver_withheld();
  // No octet of the body is written yet.
  const bool held_up = body_hold_.waits_for(consumer.number);
  if (held_up) {
    body_hold_.answered(withheld_);
    drop_hold();
  }
  ConsumerWindows& windows = settler_.windows();
  erase_from(withheld_, [&](const queue::Delivery& delivery) {
    if (delivery.consumer != consumer.number) return false;
    if (consumer.counts()) windows.settled(consumer.number);
    settler_.give_back(consumer.group, delivery);
    return true;
  });
  windows.remove(consumer.number);
  windows.tell();
  tell_consumer(client_, order_.number(), consumer, Life::ends);
  consumers_.remove(consumer);
  if (held_up) deliver_withheld();
}

void Deliverer::on_tick(BootTime now) {
  if (body_hold_.overdue(now)) drop_hold();
}

void Deliverer::close() {
  body_hold_ = BodyHold();
  for (const queue::Delivery& delivery : std::exchange(withheld_, {}))
    settler_.give_back(delivery);
}

}  // namespace warren::service
