// QueueReader: consumes from the session's own queues and from those of its shared subscriptions.
// It sends, discards or moves each delivery. Owned by Subscriptions; lives on the connection's
// reactor.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/protocols/mqtt/subscriptions/in_flight.h"
#include "broker/protocols/mqtt/subscriptions/publish_writer.h"
#include "broker/protocols/mqtt/subscriptions/subscription_table.h"
#include "broker/runtime/timer.h"
#include "broker/service/consume/delivery_mover.h"

namespace warren::mqtt {

class QueueReader final : public service::DeliverySink {
 public:
  // The constructor only stores the references.
  QueueReader(ConnectionContext& context, SubscriptionTable& table, service::Channel& channel,
              InFlight& in_flight, PublishWriter& writer)
      : context_(context),
        table_(table),
        channel_(channel),
        in_flight_(in_flight),
        writer_(writer) {}

  // The subscriptions may change. Deliveries wait until the next go_on().
  void request_update();
  bool needs_update() const { return needs_update_; }
  // Starts or cancels the next consumer. The update ends when they match the subscriptions.
  void update_consumers();
  // Continues with the deliveries that wait. REQUIRES: not needs_update().
  void go_on();
  // Finishes this turn's deliveries that were not written to the client.
  void flush();
  // Disconnects the client with this error, unless a takeover has caused it.
  void fail(const Error& error);
  // Returns false if the bytes must be written to the client.
  bool on_body(const Bytes& bytes, bool last);
  // Call it before the channel is closed.
  void close();

 private:
  enum class Action : std::uint8_t { send, send_and_ack, skip, reject, move };

  bool has_room() const override { return !is_paused_ && context_.output.has_room(); }
  bool accepts(const queue::Delivery& delivery) override;
  void deliver(const service::OutgoingMessage& outgoing) override;
  std::uint64_t written_bytes() const override { return context_.output.written_bytes(); }
  bool supports_cancel_notify() const override { return false; }
  void on_cancelled(const std::string& queue) override;
  std::vector<BindingSource> sources() const override;
  void on_source_revoked(const Error& error) override { fail(error); }

  void finish_update();
  bool change_next_consumer();
  void consume(const service::Subscription& wanted);
  bool acquire_id(const queue::Delivery& delivery);
  bool needs_reservation(const queue::Delivery& delivery);
  void reserve_ids();
  bool was_moved(const queue::Delivery& delivery) const;
  SubscriptionMatch match(const queue::Delivery& delivery, std::string_view consumer,
                          const OutboundMessage& message);
  Action handle(const service::OutgoingMessage& outgoing);
  void move_to_own_queue(const service::OutgoingMessage& outgoing);
  void commit_moves();
  bool writes_current() const { return action_ == Action::send || action_ == Action::send_and_ack; }
  void settle_current();

  ConnectionContext& context_;
  SubscriptionTable& table_;
  service::Channel& channel_;
  InFlight& in_flight_;
  PublishWriter& writer_;
  std::array<QueueId, 2> own_queues_;  // for QoS 0 and 1; none until it is consumed
  bool is_paused_ = false, needs_update_ = false, has_failed_ = false, has_unwritten_ = false;
  bool awaits_id_ = false;            // the next delivery waits for its packet id
  std::uint64_t update_version_ = 0;  // of the permissions, when the update was requested
  // The latest delivery. It is settled when its whole body has arrived.
  Action action_ = Action::send;
  DeliveryTag tag_;
  std::unique_ptr<service::DeliveryMover> mover_;
  QueueId moved_from_;
  std::size_t unsent_moves_ = 0;  // moved to the session's queue, and not yet delivered from it
  std::unique_ptr<runtime::Timer> move_timer_;
};

}  // namespace warren::mqtt
