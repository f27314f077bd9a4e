#include "broker/service/consume/deliverer.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>
#include "broker/base/utf8.h"
#include "broker/catalog/arguments.h"
#include "broker/service/publish/direct_enqueue.h"
#include "broker/service/stats/client_events.h"
#include "broker/service/stats/trace.h"
#include "broker/service/stats/traffic.h"

namespace warren::service {

namespace {

queue::Delivery apart(queue::Delivery delivery) {
  delivery.content = queue::own_copy(delivery.content);
  return delivery;
}

// The body in the message's own log entry can be fetched like a part. A stream may drop that entry
// at any time, and a body of up to 64 KiB may have been joined from a part by the leader.
bool can_fetch_body(const ReactorContext& context, const queue::Delivery& delivery) {
  constexpr std::size_t largest_joined = 64u << 10;
  return !delivery.offset && delivery.content.body.size() > largest_joined &&
         (!delivery.parts.empty() || context.settings().body_part_bytes > largest_joined);
}

// Frees the body; it is fetched again when the socket can take it.
queue::Delivery without_body(queue::Delivery delivery) {
  const std::size_t size = std::exchange(delivery.content.body, {}).size();
  delivery.parts.push_back({delivery.held.message, static_cast<std::uint32_t>(size)});
  return apart(std::move(delivery));
}

// Releases up to 0.4 stored dead letters with such names. A stream's own name is the routing key of
// its records, and may also be too long.
bool has_invalid_names(const queue::Content& content) {
  return std::max(content.exchange.size(), content.routing_key.size()) > UINT8_MAX ||
         (content.dead_letter && !(is_utf8(content.exchange) && is_utf8(content.routing_key)));
}

// Quorum queues tell how often a message came back; the others count it too.
bool tells_deliveries(const catalog::Snapshot& catalog, QueueId id) {
  const catalog::QueueInfo* queue = catalog.queue(id);
  return queue != nullptr && catalog::queue_type_of(queue->arguments) == "quorum";
}

// Adds the queue's headers and removes those hidden from consumers. Usually returns nothing, which
// means that the properties are sent unchanged.
std::optional<std::string> shown_properties(const ReactorContext& context,
                                            const queue::Delivery& delivery) {
  std::vector<amqp::HeaderEdit> edits;
  const auto add = [&](std::string_view name, std::uint64_t value) {
    edits.push_back({name, amqp::FieldValue(static_cast<std::int64_t>(value))});
  };
  if (delivery.offset) {
    add("x-stream-offset", delivery.offset->value);
  } else if (delivery.redelivered && tells_deliveries(context.catalog(), delivery.queue)) {
    // A delivery that was lost together with the queue's leader was never counted, so report at
    // least one.
    add("x-acquired-count", std::max(delivery.acquired_count, 1u));
    if (delivery.delivery_count > 0) add("x-delivery-count", delivery.delivery_count);
  }
  if (delivery.content.has_bcc && edits.empty())
    if (auto bare = bare_properties_of(delivery.content)) return bare;
  if (delivery.content.has_bcc) edits.push_back({"BCC", std::nullopt});
  if (edits.empty()) return std::nullopt;
  Result<std::string> edited = amqp::edit_headers(delivery.content.properties, edits);
  if (!edited) return std::nullopt;
  return *std::move(edited);
}

std::string_view with_sent_time(ReactorContext& context, std::string_view properties) {
  if (!context.interceptor().changes_deliveries()) [[likely]]
    return properties;
  return context.interceptor().on_delivery(properties, context.reactor().wall_ms());
}

metrics::Flow flow_of(const OutgoingMessage& outgoing, bool no_ack) {
  using enum metrics::Flow;
  if (outgoing.ready_left) return no_ack ? get_no_ack : get;
  return no_ack ? deliver_no_ack : deliver;
}

}  // namespace

void Deliverer::take(std::span<queue::Delivery> deliveries) {
  hold_without_lease(client_);
  const BootTime now = client_.context().reactor().now();
  ConsumerWindows& windows = ack_tracker_.windows();
  Consumer* consumer = nullptr;
  for (queue::Delivery& delivery : deliveries) {
    if (consumer == nullptr || consumer->number != delivery.consumer)
      consumer = consumers_.find(delivery.consumer);
    if (consumer == nullptr) {
      ack_tracker_.give_back(delivery);
      continue;
    }
    if (consumer->credit ? !consumer->credit->admit(delivery)
                         : windows.turns_away(*consumer, delivery))
      continue;
    if (consumer->counts()) windows.took(consumer->number);
    if (withheld_.empty() && client_.work_budget().may_deliver() && has_room() &&
        sink_.accepts(delivery)) {
      deliver(*consumer, delivery, now);
    } else {
      withheld_.push_back(std::move(delivery));
      ++uncopied_;
    }
  }
  copy_withheld();
  windows.tell();
}

void Deliverer::send(std::vector<queue::Delivery> deliveries) {
  if (!deliveries.empty()) hold_without_lease(client_);
  for (queue::Delivery& delivery : deliveries)
    withheld_.push_back(std::move(delivery));
  uncopied_ += deliveries.size();
  deliver_withheld();
}

std::vector<queue::Delivery> Deliverer::recall(ConsumerNumber consumer, std::size_t keep) {
  if (body_hold_.waits()) {
    body_hold_.answered(withheld_);
    drop_hold();
  }
  std::vector<queue::Delivery> recalled;
  std::size_t seen = 0;
  for (queue::Delivery& delivery : std::exchange(withheld_, {}))
    if (delivery.consumer == consumer && ++seen > keep)
      recalled.push_back(std::move(delivery));
    else
      withheld_.push_back(std::move(delivery));
  recount_withheld();
  return recalled;
}

void Deliverer::wake_flows() {
  for (CreditFlow* flow : consumers_.flows())
    flow->wake();
}

void Deliverer::deliver_withheld() {
  if (withheld_.empty()) return;
  const BootTime now = client_.context().reactor().now();
  // A cancel requeues messages only when the output is full, not when the work budget is exhausted.
  const bool hurries = has_room() && std::ranges::any_of(consumers_.by_tag(), [](const auto& one) {
                         return one.second.cancelling;
                       });
  while (!withheld_.empty() && (hurries || client_.work_budget().may_deliver()) && has_room() &&
         sink_.accepts(withheld_.front())) {
    const queue::Delivery delivery = std::move(withheld_.front());
    withheld_.pop_front();
    const std::size_t charged = withheld_memory_.bytes();
    withheld_memory_.set(charged - std::min(charged, delivery.content.size()));
    if (Consumer* consumer = consumers_.find(delivery.consumer))
      deliver(*consumer, delivery, now);
    else
      ack_tracker_.give_back(delivery);
  }
  copy_withheld();
}

// A message that waits for the client may wait long, so it must not pin a buffer shared with other
// messages. One that only waits for the next turn may.
void Deliverer::copy_withheld() {
  uncopied_ = std::min(uncopied_, withheld_.size());
  if (uncopied_ == 0 || has_room()) return;
  const ReactorContext& context = client_.context();
  for (auto at = withheld_.rbegin(); uncopied_ > 0; ++at, --uncopied_) {
    if (can_fetch_body(context, *at) && context.memory()->is_full(Pool::output))
      *at = without_body(std::move(*at));
    else
      at->content = queue::own_copy(at->content);
    withheld_memory_.add(std::ssize(at->content));
  }
}

// Corrects the charge for messages that left by a cancel or a hold.
void Deliverer::recount_withheld() {
  std::size_t bytes = 0;
  for (const queue::Delivery& delivery : withheld_)
    bytes += delivery.content.size();
  withheld_memory_.set(bytes);
}

void Deliverer::resume() {
  paused_ = false;
  deliver_withheld();
}

void Deliverer::deliver(Consumer& consumer, const queue::Delivery& delivery, BootTime now) {
  if (body_hold_.is_before(delivery)) return body_hold_.add(apart(delivery));
  if (BodyHold::is_needed(delivery) && !body_hold_.active())
    return hold_body(consumer, delivery, now);
  consumer.activity.deliveries.add(client_.context().traffic().now());
  if (consumer.credit) consumer.credit->on_sent();
  if (consumer.browses) return hand_out_copy(consumer, delivery);
  hand_out({.delivery = delivery, .consumer = consumer.tag}, consumer.group, consumer.no_ack, now);
  // The leader knows no automatic acks for a stream.
  if (consumer.no_ack && delivery.offset)
    client_.batch().acknowledge(consumer.group, consumer.number, *delivery.offset, true);
  if (!consumer.no_ack || delivery.offset)
    ack_tracker_.report_when_sent({consumer.group, consumer.number}, delivery.content.size(),
                                  sink_.written_bytes());
}

void Deliverer::take_got(const queue::GetReply& reply, GroupId group, bool no_ack) {
  hand_out({.delivery = *reply.delivery, .ready_left = reply.ready_left}, group, no_ack,
           client_.context().reactor().now());
}

// As in RabbitMQ, a reply carries the next delivery's tag without consuming it.
peers::ReplyStatus Deliverer::take_reply(std::string_view consumer, const queue::Content* content) {
  using enum peers::ReplyStatus;
  const bool has_room = sink_.has_room_for_reply(content == nullptr ? 0 : content->size());
  if (!has_room && !sink_.is_stalled()) return busy;
  if (content == nullptr) return taken;
  if (!has_room) return refused;
  const queue::Delivery reply{.content = *content};
  sink_.deliver({reply, with_sent_time(client_.context(), content->properties),
                 DeliveryTag(last_tag_.value + 1), consumer});
  return taken;
}

void Deliverer::hand_out(OutgoingMessage outgoing, GroupId group, bool no_ack, BootTime now) {
  const queue::Delivery& delivery = outgoing.delivery;
  if (has_invalid_names(delivery.content)) [[unlikely]] {
    const std::string exchange = as_utf8(std::string(delivery.content.exchange));
    const std::string key = as_utf8(std::string(delivery.content.routing_key));
    queue::Delivery shortened = delivery;
    shortened.content.exchange = utf8_prefix(exchange, UINT8_MAX);
    shortened.content.routing_key = utf8_prefix(key, UINT8_MAX);
    return hand_out({shortened, {}, {}, outgoing.consumer, outgoing.ready_left}, group, no_ack,
                    now);
  }
  if (!delivery.redelivered && is_placed_as_redelivered(delivery.content)) {
    queue::Delivery again = delivery;
    again.redelivered = true;
    return hand_out({again, {}, {}, outgoing.consumer, outgoing.ready_left}, group, no_ack, now);
  }
  if (can_fetch_body(client_.context(), delivery)) {
    const std::size_t room = client_.body_room();
    const bool is_sent_at_once = delivery.parts.empty() && delivery.content.body.size() <= room;
    if (room != ClientSink::unlimited && !is_sent_at_once)
      return hand_out({without_body(delivery), {}, {}, outgoing.consumer, outgoing.ready_left},
                      group, no_ack, now);
  }
  const std::optional<std::string> edited = shown_properties(client_.context(), delivery);
  outgoing.properties = edited ? std::string_view(*edited) : delivery.content.properties;
  outgoing.tag = ++last_tag_;
  if (const Trace trace(client_, sequencer_); trace.is_on())
    trace.delivered(delivery, outgoing.properties);
  client_.work_budget().count_delivery();
  sequencer_.stats().count(flow_of(outgoing, no_ack), delivery.queue);
  if (delivery.redelivered) sequencer_.stats().count(metrics::Flow::redeliver, delivery.queue);
  if (!no_ack)
    ack_tracker_.unacked().add({.tag = outgoing.tag,
                                .group = group,
                                .queue = delivery.queue,
                                .held = delivery.held,
                                .consumer = delivery.consumer,
                                .at = now,
                                .offset = delivery.offset});
  outgoing.properties = with_sent_time(client_.context(), outgoing.properties);
  sink_.deliver(outgoing);
  const bool acks_when_sent = no_ack && !delivery.offset;
  if (!delivery.parts.empty())
    send_parts(delivery, group, acks_when_sent);
  else if (acks_when_sent)
    ack_tracker_.ack_when_sent({sink_.written_bytes(), group, delivery.queue, delivery.held});
}

// Like a stream's message, a copy has an offset and no checkout. The client does not see the
// offset.
void Deliverer::hand_out_copy(const Consumer& browser, const queue::Delivery& delivery) {
  queue::Delivery shown = delivery;
  shown.offset.reset();
  const std::optional<std::string> edited = shown_properties(client_.context(), shown);
  client_.work_budget().count_delivery();
  const std::string_view properties = edited ? std::string_view(*edited) : shown.content.properties;
  sink_.deliver({shown, with_sent_time(client_.context(), properties), ++last_tag_, browser.tag});
  if (!delivery.parts.empty()) send_parts(delivery, browser.group, false);
}

void Deliverer::send_parts(const queue::Delivery& delivery, GroupId group, bool no_ack) {
  auto sent = [this, group, no_ack, queue = delivery.queue, held = delivery.held,
               of_stream = delivery.offset.has_value()] {
    if (of_stream) drop_hold();
    if (no_ack) ack_tracker_.ack_when_sent({sink_.written_bytes(), group, queue, held});
    if (when_sent_) std::exchange(when_sent_, nullptr)();
    deliver_withheld();
    wake_flows();
    if (sequencer_.is_open()) sequencer_.sink().on_ready();
  };
  const Bytes tail(delivery.content.owner, delivery.content.body);
  client_.parts().send(sequencer_.number(),
                       {delivery.group ? delivery.group : group, delivery.parts, tail,
                        sequencer_.callbacks().guard(sent)});
}

void Deliverer::hold_body(const Consumer& consumer, const queue::Delivery& delivery, BootTime now) {
  const std::uint32_t number = sequencer_.next_upload();
  const queue::Hold command{sequencer_.origin(Purpose::hold, number),
                            queue::upload_of(sequencer_.key(), number), delivery.queue,
                            delivery.held.message};
  body_hold_.ask(client_.batch(), command, delivery.group ? delivery.group : consumer.group,
                 apart(delivery), now + client_.context().settings().body_hold_timeout);
}

// If the message was dropped before the hold took effect, the reader continues with the next one,
// as after any retention drop. If the group cannot answer, nothing is held and the body is sent
// anyway.
void Deliverer::on_hold(std::uint32_t number, queue::OutcomeCode code) {
  if (!body_hold_.waits_for(queue::upload_of(sequencer_.key(), number))) return;
  body_hold_.answered(withheld_);
  const queue::Delivery delivery = std::move(withheld_.front());
  withheld_.pop_front();
  Consumer* consumer = consumers_.find(delivery.consumer);
  const bool gone = code == queue::OutcomeCode::rejected || code == queue::OutcomeCode::queue_gone;
  if (consumer != nullptr && !gone)
    return deliver(*consumer, delivery, client_.context().reactor().now());
  drop_hold();
  if (consumer != nullptr) {
    if (consumer->credit) consumer->credit->on_dropped();
    ack_tracker_.report_when_sent({consumer->group, consumer->number}, 0, sink_.written_bytes());
    client_.batch().acknowledge(consumer->group, consumer->number, *delivery.offset, true);
  }
  deliver_withheld();
}

void Deliverer::end(const Consumer& consumer) {
  if (consumer.cancelling) deliver_withheld();
  // No byte of the body has been written yet.
  const bool held_up = body_hold_.waits_for(consumer.number);
  if (held_up) {
    body_hold_.answered(withheld_);
    drop_hold();
  }
  if (consumer.credit) consumer.credit->close();
  ConsumerWindows& windows = ack_tracker_.windows();
  erase_from(withheld_, [&](const queue::Delivery& delivery) {
    if (delivery.consumer != consumer.number) return false;
    if (consumer.counts()) windows.settled(consumer.number);
    ack_tracker_.give_back(consumer.group, delivery);
    return true;
  });
  windows.remove(consumer.number);
  windows.tell();
  tell_consumer(client_, sequencer_.number(), consumer, Lifecycle::closed);
  const bool may_unblock = held_up || consumer.credit != nullptr;
  consumers_.remove(consumer);
  if (may_unblock) deliver_withheld();
}

void Deliverer::on_tick(BootTime now) {
  if (body_hold_.overdue(now)) drop_hold();
  recount_withheld();
  for (CreditFlow* flow : consumers_.flows())
    flow->on_tick();
}

void Deliverer::close() {
  for (CreditFlow* flow : consumers_.flows())
    flow->close();
  body_hold_ = BodyHold();
  withheld_memory_.set(0);
  for (const queue::Delivery& delivery : std::exchange(withheld_, {}))
    ack_tracker_.give_back(delivery);
}

}  // namespace warren::service
