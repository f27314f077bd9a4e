#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "broker/catalog/arguments.h"
#include "broker/protocols/amqp091/channel_inline.h"
#include "broker/protocols/amqp091/texts.h"
#include "broker/protocols/amqp091/trace.h"

namespace warren::amqp091 {

namespace {

constexpr Milliseconds longest_recovery{2000};

queue::Delivery apart(queue::Delivery delivery) {
  delivery.content = queue::own_copy(delivery.content);
  return delivery;
}

// Quorum queues tell how often a message came back; the others count it too.
bool tells_deliveries(const catalog::Snapshot& catalog, QueueId id) {
  const catalog::QueueInfo* queue = catalog.queue(id);
  return queue != nullptr && catalog::queue_type_of(queue->arguments) == "quorum";
}

// What the queue itself adds to the headers, and what no consumer sees; as a rule nothing.
std::vector<amqp::HeaderEdit> header_edits(const catalog::Snapshot& catalog,
                                           const queue::Delivery& delivery) {
  std::vector<amqp::HeaderEdit> edits;
  const auto add = [&](std::string_view name, std::uint64_t value) {
    edits.push_back({name, amqp::FieldValue(static_cast<std::int64_t>(value))});
  };
  if (delivery.offset) {
    add("x-stream-offset", delivery.offset->value);
  } else if (delivery.redelivered && tells_deliveries(catalog, delivery.queue)) {
    // What was lost together with the queue's leader nobody could count: once at least.
    add("x-acquired-count", std::max(delivery.acquired_count, 1u));
    if (delivery.delivery_count > 0) add("x-delivery-count", delivery.delivery_count);
  }
  if (delivery.content.has_bcc) edits.push_back({"BCC", std::nullopt});
  return edits;
}

}  // namespace

void Channel::on_deliveries(std::vector<queue::Delivery> deliveries) {
  const std::shared_ptr<Channel> self = shared_from_this();
  for (queue::Delivery& delivery : deliveries) {
    auto found = by_number_.find(delivery.consumer);
    if (found == by_number_.end()) {
      give_back(nullptr, delivery);
      continue;
    }
    const Consumer& consumer = *found->second;
    if (windows_.turns_away(consumer, delivery)) continue;
    if (consumer.counts()) windows_.took(consumer.number);
    if (withheld_.empty() && may_deliver())
      deliver(consumer, delivery);
    else
      withheld_.push_back(apart(std::move(delivery)));
  }
  windows_.tell();
}

bool Channel::may_deliver() const {
  return !recovering_ && !connection_.output_full() && !connection_.sends_body(number_);
}

void Channel::deliver_withheld() {
  while (state_ == State::open && !withheld_.empty() && may_deliver()) {
    const queue::Delivery delivery = std::move(withheld_.front());
    withheld_.pop_front();
    auto found = by_number_.find(delivery.consumer);
    if (found == by_number_.end())
      give_back(nullptr, delivery);
    else
      deliver(*found->second, delivery);
  }
}

void Channel::deliver(const Consumer& consumer, const queue::Delivery& delivery) {
  if (body_hold_.is_before(delivery)) return body_hold_.add(apart(delivery));
  if (BodyHold::is_needed(delivery) && !body_hold_.active()) return hold_body(consumer, delivery);
  ++last_tag_;
  write(amqp::BasicDeliver{consumer.tag, last_tag_.value, delivery.redelivered,
                           delivery.content.exchange, delivery.content.routing_key});
  write_content(delivery, consumer.group, consumer.no_ack);
  account(delivery, consumer.group, consumer.number, consumer.no_ack);
}

void Channel::write_content(const queue::Delivery& delivery, GroupId group, bool no_ack) {
  const queue::Content& content = delivery.content;
  const Bytes body = connection_.output_waits() ? Bytes::copy_of(content.body)
                                                : Bytes(content.owner, content.body);
  std::string_view properties = content.properties;
  std::string with_header;
  if (const auto edits = header_edits(*connection_.catalog(), delivery); !edits.empty()) {
    if (Result<std::string> edited = amqp::edit_headers(content.properties, edits)) {
      with_header = std::move(*edited);
      properties = with_header;
    }
  }
  if (connection_.catalog()->traces(connection_.vhost()))
    Trace(connection_, number_, key_).delivered(delivery, properties);
  amqp::FrameWriter& out = connection_.out(number_);
  if (delivery.parts.empty()) return out.content(number_, properties, body);
  std::uint64_t size = body.size();
  for (const queue::BodyPart& part : delivery.parts)
    size += part.size;
  out.content_header(number_, properties, size);
  std::optional<AutoAck> ack;
  if (no_ack) ack = AutoAck{0, group, delivery.queue, delivery.held};
  const auto sent = [weak = weak_from_this(), ack, held = delivery.offset.has_value()] {
    if (std::shared_ptr<Channel> self = weak.lock()) self->body_sent(ack, held);
  };
  connection_.send_body(number_, {group, delivery.parts, body, sent});
}

// A large body is in the output to its last octet.
void Channel::body_sent(std::optional<AutoAck> ack, bool held) {
  if (state_ != State::open) return;
  if (held) body_hold_.drop(connection_.batch(), {key_, origin_tag(CommandKind::settled)});
  if (ack) {
    ack->sent_at = connection_.appended_octets();
    auto_acks_.push_back(*ack);
  }
  if (when_sent_) std::exchange(when_sent_, nullptr)();
  deliver_withheld();
  try_release();
}

void Channel::account(const queue::Delivery& delivery, GroupId group, ConsumerNumber to,
                      bool no_ack) {
  if (no_ack) {
    if (!delivery.parts.empty()) return;  // once it is sent
    auto_acks_.push_back({connection_.appended_octets(), group, delivery.queue, delivery.held});
    return;
  }
  Handed handed{last_tag_,     group, delivery.queue,
                delivery.held, to,    connection_.hub().reactor.now()};
  handed.offset = delivery.offset;
  unacked_.add(handed);
  if (!to) return;
  reports_.add({group, to}, delivery.content.size(), connection_.appended_octets());
}

void Channel::on_sent() {
  while (!auto_acks_.empty() && auto_acks_.front().sent_at <= connection_.sent_octets()) {
    const AutoAck& ack = auto_acks_.front();
    settle_one(ack.group, ack.queue, queue::SettleKind::ack, ack.held);
    auto_acks_.pop_front();
  }
  reports_.on_sent(connection_.sent_octets(), connection_.hub().reporter());
  deliver_withheld();
}

// A delivery that nobody here takes any more. A stream has it still.
void Channel::give_back(const Consumer* consumer, const queue::Delivery& delivery) {
  if (delivery.offset) return;
  const catalog::QueueInfo* queue = connection_.catalog()->queue(delivery.queue);
  if (consumer == nullptr && queue == nullptr) return;
  settle_one(consumer != nullptr ? consumer->group : queue->group, delivery.queue,
             queue::SettleKind::requeue_nack, delivery.held);
}

void Channel::end_consumer(ConsumerNumber number) {
  auto found = by_number_.find(number);
  if (found == by_number_.end()) return;
  const Consumer& consumer = *found->second;
  // No octet of the body is written yet.
  const bool held_up = body_hold_.waits_for(number);
  if (held_up) {
    body_hold_.answered(withheld_);
    body_hold_.drop(connection_.batch(), {key_, origin_tag(CommandKind::settled)});
    connection_.touch();
  }
  erase_from(withheld_, [&](const queue::Delivery& delivery) {
    if (delivery.consumer != number) return false;
    if (consumer.counts()) windows_.settled(number);
    give_back(&consumer, delivery);
    return true;
  });
  windows_.remove(number);
  windows_.tell();
  const std::string tag = consumer.tag;
  by_number_.erase(found);
  consumers_.erase(tag);
  if (held_up) deliver_withheld();
}

void Channel::on_consumer_cancelled(ConsumerNumber number) {
  const std::shared_ptr<Channel> self = shared_from_this();
  auto found = by_number_.find(number);
  if (found == by_number_.end()) return;
  if (waiting_ && !found->second->cancelling &&
      wait_method_.key() == amqp::QueueDelete::info.key()) {
    found->second->gone = true;
    return;
  }
  const std::string tag = found->second->tag;
  const bool asked = found->second->cancelling;  // cancel-ok is under way
  end_consumer(number);
  if (!asked && connection_.peer_can().consumer_cancel_notify) write(amqp::BasicCancel{tag, true});
}

void Channel::on_holdings_refused(QueueId queue, std::span<const queue::Held> refused) {
  unacked_.refuse(queue, refused);
}

void Channel::cancel_unreadable() {
  std::vector<ConsumerNumber> gone;
  for (const auto& [tag, consumer] : consumers_) {
    const catalog::QueueInfo* queue = connection_.catalog()->queue(consumer.queue);
    if (queue != nullptr && !may(Access::read, Resource::queue, queue->name))
      gone.push_back(consumer.number);
  }
  for (ConsumerNumber number : gone) {
    connection_.hub().groups.ask(by_number_.at(number)->group, queue_group::Cancel{number},
                                 [](const auto&) {});
    on_consumer_cancelled(number);
  }
}

template <>
Channel::Done Channel::on(const amqp::BasicAck& method) {
  return settle(DeliveryTag(method.delivery_tag), method.multiple, queue::SettleKind::ack);
}

template <>
Channel::Done Channel::on(const amqp::BasicNack& method) {
  return settle(DeliveryTag(method.delivery_tag), method.multiple,
                method.requeue ? queue::SettleKind::requeue_nack : queue::SettleKind::reject);
}

template <>
Channel::Done Channel::on(const amqp::BasicReject& method) {
  return settle(DeliveryTag(method.delivery_tag), false,
                method.requeue ? queue::SettleKind::requeue_reject : queue::SettleKind::reject);
}

template <>
Channel::Done Channel::on(const amqp::BasicRecover& method) {
  if (!method.requeue) return warren::fail(ReplyCode::not_implemented, "requeue=false");
  recover();
  recovering_ = true;  // what comes back is delivered behind the answer
  const Done answered = after_commands(method.info, [this]() -> Done {
    recovering_ = false;
    write(amqp::BasicRecoverOk{});
    deliver_withheld();
    return {};
  });
  // Nobody has to wait for a group without a majority.
  if (recovering_) wait_deadline_ = connection_.hub().reactor.now() + longest_recovery;
  return answered;
}

template <>
Channel::Done Channel::on(const amqp::BasicRecoverAsync& method) {
  if (!method.requeue) return warren::fail(ReplyCode::not_implemented, "requeue=false");
  recover();
  return {};
}

Channel::Done Channel::settle(DeliveryTag tag, bool multiple, queue::SettleKind kind) {
  const bool known = unacked_.take(tag, multiple, [this, kind](const Handed& handed) {
    if (tx_)
      tx_->settled.push_back({handed, kind});
    else
      settle_handed(handed, kind);
  });
  if (!known)
    return warren::fail(ReplyCode::precondition_failed,
                        fmt::format("unknown delivery tag {}", tag.value));
  windows_.tell();
  return {};
}

// What was read from a stream stays there, however it is settled: the reader gets as much more. But
// what it gives back it has not read: clients do so with what they have not shown to anybody.
void Channel::settle_handed(const Handed& handed, queue::SettleKind kind) {
  windows_.settled(handed, kind);
  if (handed.refused) return;
  if (!handed.offset) return settle_one(handed.group, handed.queue, kind, handed.held);
  connection_.batch().acknowledge(handed.group, handed.consumer, *handed.offset, !goes_back(kind));
  connection_.touch();
}

// No part of a transaction: what that has settled stays with it.
void Channel::recover() {
  unacked_.take_all(
      [this](const Handed& handed) { settle_handed(handed, queue::SettleKind::requeue_nack); });
  windows_.tell();
}

// What comes back to its queue is waited for by gets and counts; plain settles are not.
void Channel::settle_one(GroupId group, QueueId queue, queue::SettleKind kind,
                         const queue::Held& held) {
  const bool returns = goes_back(kind);
  const queue::Origin origin{key_, returns ? origin_tag(CommandKind::returned, group.value)
                                           : origin_tag(CommandKind::settled)};
  if (connection_.batch().settle(group, origin, queue, kind, held) && returns)
    ++undecided_, windows_.returning(group);
  connection_.touch();
}

}  // namespace warren::amqp091
