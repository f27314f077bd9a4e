// Subscriber: the calls by which one conversation takes messages from queues. It decides who may
// consume, and when a consumer ends. The checks come in RabbitMQ's order. Owned by the
// conversation; its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include "broker/service/client.h"
#include "broker/service/consumers.h"
#include "broker/service/deliverer.h"
#include "broker/service/order.h"
#include "broker/service/reply_inbox.h"
#include "broker/service/settler.h"
#include "broker/service/transactor.h"

namespace warren::service {

struct Subscription {
  std::string queue;
  std::string tag;  // empty: the broker makes one up
  bool no_ack = false, exclusive = false;
  amqp::FieldTable arguments;
};

class Subscriber {
 public:
  // Its neighbours in the conversation.
  struct Parts {
    Consumers& consumers;
    ReplyInbox& replies;
    Deliverer& deliverer;
    Settler& settler;
    Transactor& transactor;
  };
  Subscriber(Client& client, Order& order, const Parts& parts, DeliverySink& sink);

  // `then` gets the consumer's tag, before its first message. Errors: 403 to 406, 530, 540.
  Result<void> subscribe(const Subscription& wanted, const Then<const std::string&>& then);
  // `then` comes behind its last message. An unknown tag is no error.
  Result<void> cancel(const std::string& tag, const Then<>& then);
  // `then` says whether a message has gone to the sink. Errors: 403 to 405, 540.
  Result<void> get(std::string_view queue, bool no_ack, const Then<bool>& then);
  // With `multiple` all up to the tag, and with the tag 0 all. Error: 406.
  Result<void> settle(DeliveryTag tag, bool multiple, queue::SettleKind kind);
  // Gives back all that is not settled. No part of a transaction.
  void recover();
  // The same, and the messages come again only after `then`.
  Result<void> recover(const Then<>& then);

  // Of each consumer that comes from here on; 0: unlimited.
  void set_prefetch(std::uint32_t count) { prefetch_ = count; }
  std::uint32_t prefetch() const { return prefetch_; }
  // Of all consumers together, with those that are there. docs/decisions/0013-shared-prefetch.md.
  void share_prefetch(std::uint32_t limit);
  std::uint32_t shared_prefetch() const { return settler_.windows().limit(); }
  std::size_t unacknowledged() const { return settler_.unacked().size(); }
  const Consumers& consumers() const { return consumers_; }
  Milliseconds ack_timeout(QueueId queue, ConsumerNumber number) const;

  // For the conversation and its other parts.
  void on_cancelled(ConsumerNumber number);
  void cancel_unreadable();
  void cancel_replies();
  // A program hears that its own delete is done before it hears of the consumers that went by it.
  void defer_cancels() { defers_cancels_ = true; }
  void tell_deferred_cancels();
  void check_acks(BootTime now);
  // Returns the auto-delete queues that it has consumed from.
  std::set<QueueId> close();

 private:
  Result<void> check_room(const std::string& tag, bool taken) const;
  Result<void> subscribe_to_replies(const Subscription& wanted,
                                    const Then<const std::string&>& then);
  Result<queue::Consumer> request_of(const Subscription& wanted,
                                     const catalog::QueueInfo& queue) const;
  Result<void> enrol(const Consumer& consumer, const queue::Consumer& asked,
                     const catalog::QueueInfo& queue, const Then<const std::string&>& then);
  void end_cancelled(const std::string& tag, const Then<>& then);
  void withdraw(const Consumer& consumer);

  Client& client_;
  Order& order_;
  Consumers& consumers_;
  ReplyInbox& replies_;
  Deliverer& deliverer_;
  Settler& settler_;
  Transactor& transactor_;
  DeliverySink& sink_;
  std::uint32_t prefetch_;
  bool defers_cancels_ = false;
  std::set<QueueId> auto_deleted_;  // queues that it has consumed from
};

}  // namespace warren::service
