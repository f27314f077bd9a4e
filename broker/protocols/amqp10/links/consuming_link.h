// ConsumingLink: a link on which the client consumes from a queue, or receives direct replies.
// Owned by its session; lives on its reactor. Source: AMQP 1.0 §3.4, §3.5.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include "broker/amqp10_codec/message_encoder.h"
#include "broker/base/fifo.h"
#include "broker/protocols/amqp10/address.h"
#include "broker/protocols/amqp10/filters/source_filters.h"
#include "broker/protocols/amqp10/jms/named_subscription.h"
#include "broker/protocols/amqp10/links/link_channel.h"
#include "broker/protocols/amqp10/links/outgoing_link.h"
#include "broker/runtime/timer.h"
#include "broker/service/consume/activity_watch.h"

namespace warren::amqp10 {

// Checks a consumer's outcome, and returns its annotations in the form that the service takes.
// They include the delay that x-opt-delivery-time asks for.
Checked<std::string> annotations_of_outcome(const DeliveryState& state,
                                            const service::Client& client);

class ConsumingLink final : public OutgoingLink, private service::DeliverySink {
 public:
  ConsumingLink(const Place& place, const Attach& attach);

  Checked<void> settle(const UnsettledDeliveries::Entry& entry, const Disposition& disposition,
                       std::string_view annotations);
  // The next bytes of the current delivery's body.
  void on_body(const Bytes& bytes);

  void on_window_opened() override;
  void on_tick(BootTime now) override;
  void rest() override;
  void describe(SessionDescription& description) const override;

 private:
  // A consumer whose deliveries have timed out is cancelled, and subscribes again once the client
  // has settled them.
  struct Resumption {
    service::Subscription subscription;
    std::set<DeliveryTag> overdue{};
    bool is_suspended = false;
    bool uses_transactions = false;
  };

  Checked<void> open(const Attach& attach) override;
  Checked<void> open_dynamic(const Source& source);
  Checked<void> open_topic(const Attach& attach, const Address& topic);
  Checked<void> open_subscription(const Attach& attach,
                                  std::optional<SubscriptionDefinition> wanted,
                                  const std::string& filters);
  Checked<void> subscribe(const std::string& queue);
  Checked<void> subscribe(const std::string& queue, const SourceFilters& filters, bool browses);
  service::Subscription consumer_of(const std::string& queue);
  void on_subscribed(const std::string& tag, const std::string& filters);
  void watch_activity();
  bool is_suspended() const { return resumption_ && resumption_->is_suspended; }
  void resume();
  bool takes_replies() const { return queue_.empty(); }
  void on_early_credit();
  void on_credit() override;

  bool is_sending() const { return encoder_.remaining() > 0; }
  bool can_send_reply(std::size_t bytes) const;
  bool has_room() const override;
  bool has_room_for_reply(std::size_t bytes) const override;
  bool is_stalled() const override;
  void deliver(const service::OutgoingMessage& outgoing) override;
  void write_body(const Bytes& bytes);
  std::size_t write_frames(const Bytes& body);
  std::uint64_t written_bytes() const override;
  bool supports_cancel_notify() const override { return true; }
  void on_timed_out(std::span<const DeliveryTag> tags) override;
  void on_withdrawn() override;
  void on_cancelled(const std::string& consumer) override;

  void on_close_requested() override;
  void flush() override;
  bool is_done() const override { return true; }
  void release(const std::function<void()>& done) override;

  LinkChannel channel_;
  std::string address_, queue_, consumer_tag_;
  std::unique_ptr<NamedSubscription> subscription_;  // if it is durable or shared
  bool sends_settled_;
  bool unsubscribes_ = false;
  std::optional<queue::SettleKind> default_outcome_;  // if the client has chosen one
  MessageEncoder encoder_;
  std::string body_start_;  // until it is as long as the encoder wants it
  Fifo<Bytes> unsent_;      // of the current body; they wait for the session's window
  std::optional<std::uint64_t> available_;  // for the flow that follows the current delivery
  std::optional<Failure> failure_;          // found in a callback that must not close the channel
  std::unique_ptr<queue::Delivery> too_large_;  // it returns to its queue when the link ends
  // A direct reply that found no room is offered again by then.
  mutable BootTime reply_expected_until_{0};
  std::unique_ptr<Resumption> resumption_;  // null if a timeout ends the link
  std::unique_ptr<service::ActivityWatch> activity_;
  std::optional<bool> unsent_activity_;
  net::StallWatch stall_;
  std::optional<runtime::Timer> early_credit_timer_;
};

}  // namespace warren::amqp10
