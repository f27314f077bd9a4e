#include "broker/failover_test/clients/publisher_session.h"

#include <algorithm>
#include <utility>

#include "broker/amqp_codec/properties.h"
#include "broker/failover_test/clients/message.h"

namespace warren::failover_test {

namespace {

// A usual confirm window. It also bounds the burst after a pause.
constexpr std::size_t max_unconfirmed = 1000;
// Longer than Warren's publish timeout, so that its nack comes first.
constexpr Time confirm_timeout{20'000};
// After a delay of this process, no more than this much is made up for.
constexpr Time max_catch_up{100};

const std::string& persistent_properties() {
  static const std::string encoded = [] {
    amqp::BasicProperties properties;
    properties.delivery_mode = 2;
    return amqp::encode_properties(properties);
  }();
  return encoded;
}

}  // namespace

PublisherSession::PublisherSession(const Context& context, std::size_t node, Records& records,
                                   std::shared_ptr<Publisher> publisher)
    : Session(context, node, after_declaring(publisher->declaration, {amqp::ConfirmSelect{}}),
              context.load.heartbeat),
      records_(records),
      publisher_(std::move(publisher)),
      last_tick_(context.now()) {}

void PublisherSession::on_tick() {
  const Time now = context().now();
  if (!unconfirmed_.empty() && now - unconfirmed_.begin()->second > confirm_timeout)
    return end("no confirm for " + seconds_text(confirm_timeout));
  if (state() == State::ready)
    publish_due(now);
  else if (unconfirmed_.empty())
    begin_close();
}

void PublisherSession::publish_due(Time now) {
  const auto messages_until = [this](Time time) { return time.count() * publisher_->rate / 1000; };
  const Time since = std::max(std::exchange(last_tick_, now), now - max_catch_up);
  std::deque<PublishId>& to_resend = publisher_->to_resend;
  for (auto due = messages_until(now) - messages_until(since); due > 0; --due) {
    // Resends are paced too, so that a broker that nacks everything is not flooded.
    for (int resends = 0; resends < 10 && !to_resend.empty(); ++resends) {
      if (unconfirmed_.size() >= max_unconfirmed) return;
      publish(to_resend.front(), now);
      to_resend.pop_front();
    }
    if (records_.is_finishing || !to_resend.empty() || unconfirmed_.size() >= max_unconfirmed)
      continue;
    ++records_.awaiting_confirm;
    publish(std::nullopt, now);
  }
}

void PublisherSession::publish(std::optional<PublishId> previous, Time now) {
  if (!channel_) channel_ = records_.ledger.add_channel(publisher_->id.queue);
  const PublishId id = records_.ledger.publish(*channel_, previous);
  unconfirmed_.emplace(id.number, now);
  amqp::BasicPublish method;
  method.routing_key = publisher_->declaration.queue;
  method.mandatory = true;
  amqp::FrameWriter& writer = connection().writer();
  writer.method(amqp_client::data_channel, method);
  writer.content(amqp_client::data_channel, persistent_properties(), Bytes(body_of({id, now})));
}

void PublisherSession::on_method(const amqp::Method& method) {
  if (const auto* ack = std::get_if<amqp::BasicAck>(&method))
    settle(ack->delivery_tag, ack->multiple, true);
  else if (const auto* nack = std::get_if<amqp::BasicNack>(&method))
    settle(nack->delivery_tag, nack->multiple, false);
  else if (std::holds_alternative<amqp::BasicReturn>(method))  // its confirm would mean nothing
    end(fmt::format("a message was returned: the node has no queue '{}'",
                    publisher_->declaration.queue));
}

void PublisherSession::settle(std::uint64_t number, bool multiple, bool is_confirmed) {
  const auto first = multiple ? unconfirmed_.begin() : unconfirmed_.lower_bound(number);
  const auto last = multiple && number == 0 ? unconfirmed_.end() : unconfirmed_.upper_bound(number);
  for (auto entry = first; entry != last; entry = unconfirmed_.erase(entry)) {
    const PublishId id{*channel_, entry->first};
    if (!is_confirmed) {
      records_.ledger.nack();
      publisher_->to_resend.push_back(id);
      continue;
    }
    records_.ledger.confirm(id);
    records_.pauses.confirmed(publisher_->id, context().now());
    --records_.awaiting_confirm;
    note_message(entry->second);
  }
}

void PublisherSession::on_end() {
  for (const auto& entry : std::exchange(unconfirmed_, {}))
    publisher_->to_resend.push_back({*channel_, entry.first});
}

}  // namespace warren::failover_test
