#include "broker/protocols/stomp/deliveries.h"

#include <fmt/format.h>
#include <utility>

#include "broker/protocols/stomp/codec/destination.h"

namespace warren::stomp {

void Deliveries::add(const std::string& consumer_tag, Subscription subscription) {
  subscriptions_.emplace(consumer_tag, std::move(subscription));
}

const Subscription* Deliveries::find(std::string_view consumer_tag) const {
  const auto found = subscriptions_.find(consumer_tag);
  return found == subscriptions_.end() ? nullptr : &found->second;
}

bool Deliveries::has_room_for_reply(std::size_t bytes) const {
  return !context_.output.sends_body() && context_.output.has_room_for_reply(bytes);
}

std::uint64_t Deliveries::written_bytes() const {
  return context_.output.sent_bytes() + context_.output.size();
}

void Deliveries::deliver(const service::OutgoingMessage& outgoing) {
  const Subscription* subscription = find(outgoing.consumer);
  CHECK(subscription != nullptr, "consumer {} has no subscription", outgoing.consumer);
  const queue::Content& content = outgoing.delivery.content;
  const bool needs_ack = subscription->ack_mode != AckMode::automatic;
  if (!subscription->discard_unless.matches({content.properties, content.native})) {
    has_discarded_ = true;
    if (needs_ack) discarded_.push_back(outgoing.tag);
    return;
  }
  if (subscription->ack_mode == AckMode::cumulative)
    acknowledgements_.add_cumulative(outgoing.consumer, outgoing.tag);

  Output& output = context_.output;
  HeadWriter frame = output.begin("MESSAGE");
  if (subscription->id) frame.add("subscription", *subscription->id);
  scratch_.clear();
  append_destination(scratch_, content.exchange, content.routing_key);
  frame.add("destination", scratch_);
  scratch_.clear();
  append_delivery_id(scratch_, {outgoing.consumer, context_.session_id, outgoing.tag.value});
  frame.add("message-id", scratch_);
  frame.add("redelivered", outgoing.delivery.redelivered ? "true" : "false");
  if (needs_ack && output.version() == Version::v1_2) frame.add("ack", scratch_);
  add_property_headers(frame, outgoing.properties, scratch_);
  output.send_message(frame, outgoing.delivery);
}

// A large body is fetched even if it is discarded, and an ack would delete it too early.
void Deliveries::acknowledge_discarded() {
  if (!has_discarded_ || context_.client.parts().busy(channel_number)) return;
  has_discarded_ = false;
  for (const DeliveryTag tag : std::exchange(discarded_, {}))
    if (auto done = channel_.subscriber().settle(tag, false, queue::SettleKind::ack); !done)
      return context_.report(failure_of(done.error()));
  // Automatic acks and the leader's window otherwise wait for a write, which may never come.
  context_.client.on_sent(context_.output.sent_bytes());
}

void Deliveries::on_cancelled(const std::string& consumer_tag) {
  const auto cancelled = subscriptions_.extract(consumer_tag);
  if (cancelled.empty()) return;
  const Subscription& subscription = cancelled.mapped();
  context_.report({.message = "Server cancelled subscription",
                   .detail = fmt::format("Queue '{}' is gone, a message was not acknowledged in "
                                         "time, or a permission was revoked.\n",
                                         subscription.queue),
                   .subscription = subscription.id});
}

}  // namespace warren::stomp
