#include "broker/protocols/mqtt/subscriptions/queue_reader.h"

#include <fmt/format.h>
#include <algorithm>
#include <tuple>
#include <utility>

#include "broker/base/mqtt_slice.h"
#include "broker/protocols/mqtt/session/mqtt_queues.h"

namespace warren::mqtt {

namespace {

bool is_shared_queue(std::string_view name) {
  return name.starts_with(catalog::mqtt_queue_prefix) &&
         name.ends_with(catalog::mqtt_shared_queue_suffix);
}

MqttReservation reservation_of(const queue::Delivery& delivery) {
  return {packet_id_of(delivery), delivery.queue, delivery.held.message};
}

}  // namespace

void QueueReader::request_update() {
  if (!needs_update_) update_version_ = context_.client.login().permission_version();
  is_paused_ = needs_update_ = true;
  context_.client.work_budget().touch();
}

void QueueReader::update_consumers() {
  if (has_failed_ || channel_.is_busy()) return;
  const bool was_updating = std::exchange(needs_update_, change_next_consumer());
  if (was_updating && !needs_update_) finish_update();
}

void QueueReader::finish_update() {
  context_.client.login().permissions().recheck_since(update_version_);
  channel_.subscriber().cancel_unreadable();
}

std::vector<QueueReader::BindingSource> QueueReader::sources() const {
  std::vector<BindingSource> all;
  table_.for_each([&](const Subscription& one) {
    all.push_back({context_.settings.exchange, one.binding_key});
  });
  return all;
}

// Returns false if there is nothing to change. Each consumer's tag is the name of its queue.
bool QueueReader::change_next_consumer() {
  const service::Client& client = context_.client;
  for (Qos qos = 0; qos <= 1; ++qos) {
    const std::string name = mqtt_queue_name(context_.client_id, qos);
    const Result<const catalog::QueueInfo*> queue = client.login().find_queue(name);
    if (!queue || own_queues_[qos]) continue;
    own_queues_[qos] = (*queue)->id;
    consume({.queue = name,
             .tag = name,
             .no_ack = qos == 0,
             .fencing_epoch = context_.session.epoch()});
    return true;
  }
  const auto& consumers = channel_.subscriber().consumers().by_tag();
  for (const auto& [queue, shared] : table_.shared()) {
    if (consumers.contains(shared->queue)) continue;
    consume({.queue = shared->queue, .tag = shared->queue});
    return true;
  }
  for (const auto& [name, consumer] : consumers) {
    if (!is_shared_queue(name) || table_.find_shared(name) != nullptr) continue;
    std::ignore = channel_.subscriber().cancel(name, [] {});
    return true;
  }
  return false;
}

void QueueReader::consume(const service::Subscription& wanted) {
  channel_.subscriber().set_prefetch(in_flight_.window());
  const Result<void> asked = channel_.subscriber().subscribe(wanted, [](const std::string&) {});
  if (!asked) fail(asked.error());
}

// A shared queue can be deleted by this client's own UNSUBSCRIBE. If the subscription still exists
// afterwards, the update fails to consume from it.
void QueueReader::on_cancelled(const std::string& queue) {
  if (is_shared_queue(queue)) return request_update();
  fail({ReplyCode::not_found, fmt::format("queue '{}' is no longer available", queue)});
}

void QueueReader::fail(const Error& error) {
  is_paused_ = needs_update_ = true;
  if (std::exchange(has_failed_, true)) return;
  if (error.code == ReplyCode::internal_error) return context_.fail_with(error);
  context_.session.verify([&context = context_, error] { context.fail_with(error); });
}

// The service frees a delivery's credit after the next write, and there may be none.
void QueueReader::flush() {
  if (std::exchange(has_unwritten_, false)) channel_.on_sent(context_.output.sent_bytes());
  if (awaits_id_ && !needs_update_) reserve_ids();
  if (mover_ && mover_->has_batch()) commit_moves();
}

void QueueReader::go_on() {
  if (std::exchange(is_paused_, false)) channel_.go_on();
}

bool QueueReader::accepts(const queue::Delivery& delivery) {
  if (delivery.queue == own_queues_[0]) return true;
  const bool is_own = delivery.queue == own_queues_[1];
  const bool was_waiting = std::exchange(awaits_id_, is_own && !acquire_id(delivery));
  if (awaits_id_ && !was_waiting) context_.client.work_budget().touch();
  const bool must_wait = is_own ? awaits_id_ : mover_ && !mover_->has_room();
  is_paused_ = must_wait || !in_flight_.has_room();
  return !is_paused_;
}

// Returns false if the delivery must wait. An id is still in flight if the client has left a
// message unacknowledged for a whole cycle of ids.
bool QueueReader::acquire_id(const queue::Delivery& delivery) {
  const MqttReservation wanted = reservation_of(delivery);
  if (in_flight_.contains(wanted.packet_id)) return false;
  const PacketIdState state = context_.session.state_of(wanted);
  if (state == PacketIdState::abandoned) {
    // Each priority has its own positions, so the id's message may still be queued. Only messages
    // from other protocols have a priority. They are never sent at QoS 2, and can use a spare id.
    if (!read_mqtt_slice(delivery.content.native)) return true;
    in_flight_.release(wanted.packet_id);
  }
  if (state == PacketIdState::free) return !needs_reservation(delivery);
  return state == PacketIdState::reserved;
}

// True if the message will be sent at QoS 2, and its exchange can outlive the connection.
bool QueueReader::needs_reservation(const queue::Delivery& delivery) {
  if (context_.session_expiry_seconds == 0) return false;
  const queue::Content& content = delivery.content;
  if (const auto slice = read_mqtt_slice(content.native); !slice || slice->qos < 2) return false;
  OutboundMessage message = writer_.prepare(content, content.properties, delivery.parts);
  const SubscriptionMatch matched = match(delivery, {}, message);
  message.publish.subscription_ids = matched.ids;
  return matched.is_wanted && std::min(message.publish.qos, matched.qos) == 2 &&
         writer_.fits(message);
}

// The reservations of all waiting deliveries share one commit.
void QueueReader::reserve_ids() {
  for (const queue::Delivery& delivery : channel_.subscriber().withheld()) {
    if (delivery.queue != own_queues_[1]) continue;
    const MqttReservation wanted = reservation_of(delivery);
    if (context_.session.state_of(wanted) != PacketIdState::free) continue;
    if (in_flight_.contains(wanted.packet_id)) return;
    if (needs_reservation(delivery)) in_flight_.reserve(wanted);
  }
}

void QueueReader::deliver(const service::OutgoingMessage& outgoing) {
  action_ = handle(outgoing);
  // The service itself acknowledges the messages of the QoS 0 queue.
  tag_ = outgoing.delivery.queue == own_queues_[0] ? DeliveryTag() : outgoing.tag;
  if (outgoing.delivery.parts.empty()) settle_current();
}

bool QueueReader::on_body(const Bytes& bytes, bool last) {
  if (!channel_.is_open()) return true;
  if (action_ == Action::move && mover_) mover_->add_body(bytes, last);
  has_unwritten_ |= last;  // the footer behind an AMQP 1.0 value is not written
  if (last) settle_current();
  return !writes_current();
}

void QueueReader::settle_current() {
  has_unwritten_ |= !writes_current();
  if (!tag_ || action_ == Action::send || action_ == Action::move) return;
  const auto kind = action_ == Action::reject ? queue::SettleKind::reject : queue::SettleKind::ack;
  std::ignore = channel_.subscriber().settle(tag_, false, kind);
}

// A message that was moved from a shared queue has that queue's name as its exchange.
bool QueueReader::was_moved(const queue::Delivery& delivery) const {
  return delivery.queue == own_queues_[1] && is_shared_queue(delivery.content.exchange);
}

SubscriptionMatch QueueReader::match(const queue::Delivery& delivery, std::string_view consumer,
                                     const OutboundMessage& message) {
  const std::string_view source = was_moved(delivery) ? delivery.content.exchange : consumer;
  if (is_shared_queue(source)) {
    const Subscription* shared = table_.find_shared(source);
    return shared != nullptr ? match_of(*shared) : SubscriptionMatch{.qos = 2};
  }
  return table_.match({.topic = message.publish.topic,
                       .routing_key = delivery.content.routing_key,
                       .has_exact_topic = message.has_exact_topic,
                       .is_own = message.is_own,
                       .is_in_qos0_queue = delivery.queue == own_queues_[0],
                       .is_redelivered = delivery.redelivered});
}

QueueReader::Action QueueReader::handle(const service::OutgoingMessage& outgoing) {
  const queue::Delivery& delivery = outgoing.delivery;
  const bool is_shared = delivery.queue != own_queues_[0] && delivery.queue != own_queues_[1];
  OutboundMessage message = writer_.prepare(delivery.content, outgoing.properties, delivery.parts);
  Publish& publish = message.publish;
  if (unsent_moves_ > 0 && was_moved(delivery)) --unsent_moves_;
  SubscriptionMatch matched = match(delivery, outgoing.consumer, message);
  const PacketIdState id_state = delivery.queue == own_queues_[1]
                                     ? context_.session.state_of(reservation_of(delivery))
                                     : PacketIdState::free;
  // An exchange that has begun at QoS 2 ends at QoS 2, even if the subscription has changed.
  if (id_state == PacketIdState::reserved) {
    matched.is_wanted = true;
    matched.qos = 2;
  }
  const bool is_at_most_once = publish.qos == 0 && message.has_exact_topic;
  if (!matched.is_wanted || (is_at_most_once && delivery.redelivered && !is_shared))
    return Action::skip;
  publish.qos = std::min(publish.qos, matched.qos);
  publish.retain = publish.retain && matched.keeps_retain;
  publish.subscription_ids = matched.ids;
  if (!writer_.fits(message)) {
    writer_.report_too_large(message);
    return Action::reject;
  }
  if (is_shared && publish.qos == 2) {
    move_to_own_queue(outgoing);
    return Action::move;
  }
  if (publish.qos > 0) {
    const bool needs_spare_id = is_shared || id_state == PacketIdState::abandoned;
    publish.packet_id = needs_spare_id ? in_flight_.next_spare_id() : packet_id_of(delivery);
    publish.duplicate = delivery.redelivered && !is_shared;
    in_flight_.add(publish.packet_id, publish.qos, outgoing.tag);
  }
  writer_.write(message);
  return publish.qos > 0 ? Action::send : Action::send_and_ack;
}

// Once a client has seen a QoS 2 message, no other client may get it (MQTT 5 §4.8.2).
void QueueReader::move_to_own_queue(const service::OutgoingMessage& outgoing) {
  if (!mover_) {
    const catalog::QueueInfo* own = context_.client.context().catalog().queue(own_queues_[1]);
    if (own == nullptr)
      return context_.fail(ReasonCode::unspecified_error, "the session's queue was deleted");
    const auto on_commit = [this](const service::CommitResult& result) {
      // The last member's UNSUBSCRIBE deletes the shared queue.
      if (result.state != service::CommitState::committed &&
          context_.client.context().catalog().queue(moved_from_) != nullptr)
        context_.fail(ReasonCode::unspecified_error,
                      "cannot take a message from a shared subscription: " + result.reason);
    };
    mover_ = std::make_unique<service::DeliveryMover>(context_.client, channel_, *own, on_commit);
  }
  moved_from_ = outgoing.delivery.queue;
  mover_->add(outgoing, outgoing.consumer);
}

// A commit frees the shared consumer's prefetch, so it waits until the previous batch is sent.
// Otherwise a slow client would take the whole shared queue. A full batch blocks the deliveries
// behind it, so it waits only for the client's acks.
void QueueReader::commit_moves() {
  if (!needs_update_ && (awaits_id_ || !in_flight_.has_room())) return;
  if (needs_update_ || unsent_moves_ == 0 || (!mover_->has_room() && in_flight_.empty())) {
    if (move_timer_) move_timer_->cancel();
    unsent_moves_ += mover_->flush();
    return;
  }
  // Moved messages never arrive if they expire or are purged.
  constexpr Milliseconds longest_wait{1'000};
  if (!move_timer_)
    move_timer_ = std::make_unique<runtime::Timer>(context_.client.context().reactor());
  if (move_timer_->is_active()) return;
  move_timer_->start(longest_wait, [this, before = unsent_moves_] {
    if (unsent_moves_ == before && has_room() && in_flight_.has_room()) unsent_moves_ = 0;
    context_.client.work_budget().touch();
  });
}

void QueueReader::close() {
  is_paused_ = true;
  needs_update_ = awaits_id_ = false;
  move_timer_.reset();
  mover_.reset();
}

}  // namespace warren::mqtt
