// CreditFlow: the link credit of one consumer. It lets no more messages through than the client has
// allowed, and decides when a drain or an echo is reported. A subclass obtains the messages:
// ConsumingFlow or BrowsingFlow. Owned by its Consumer; lives on the channel's reactor.
// docs/internals/design.md §4.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "broker/base/fifo.h"
#include "broker/queue/delivery.h"
#include "broker/runtime/scheduler.h"
#include "broker/service/backend/groups.h"
#include "broker/service/callback_guard.h"
#include "broker/service/consume/link_credit.h"
#include "broker/service/memory/memory_budget.h"

namespace warren::service {

// Where messages that have credit wait until they are sent to the client.
class CreditSink {
 public:
  virtual ~CreditSink() = default;
  // Appends the deliveries, if any, and sends as many waiting ones as possible.
  virtual void send(std::vector<queue::Delivery> deliveries) = 0;
  // Removes the consumer's waiting deliveries except the first `keep`, and returns them in order.
  virtual std::vector<queue::Delivery> recall(ConsumerNumber consumer, std::size_t keep) = 0;
  virtual bool has_room() const = 0;
  // The sink calls CreditFlow::wake() when one of these becomes false.
  virtual bool sends_body() const = 0;
  virtual bool awaits_requeues() const = 0;
};

class CreditFlow {
 public:
  struct Context {
    runtime::Scheduler& scheduler;
    Groups& groups;
    CreditSink& sink;
    std::shared_ptr<MemoryBudget> memory;
    GroupId group;
    QueueId queue;
    ConsumerNumber consumer;
    std::function<void(const CreditReport&)> on_report;  // may destroy the flow
  };
  explicit CreditFlow(Context context);
  virtual ~CreditFlow() = default;

  // Lower credit applies at once. Everything else happens at the end of the turn.
  void set(const CreditRequest& request);
  std::uint32_t credit() const { return credit_; }
  // Returns true if the delivery has credit, and the caller must pass it to the sink. Otherwise
  // the flow takes it.
  virtual bool admit(queue::Delivery& delivery);
  // A delivery leaves the sink: for the client, or because its message no longer exists.
  void on_sent();
  void on_dropped();
  void wake();
  // Call periodically. Retries what has failed.
  virtual void on_tick() = 0;
  // Returns the messages that the client has not seen. The flow must be destroyed next.
  virtual void close() {}

 protected:
  // Arranges that room() more messages arrive.
  virtual void supply() = 0;
  // Arranges a call of on_status(). It is called repeatedly until then.
  virtual void ask_status() = 0;
  // Takes deliveries that have lost their credit. They precede all parked ones.
  virtual void put_back(std::vector<queue::Delivery> deliveries);

  // `drain` is the value of drains() when the status was requested.
  void on_status(std::uint64_t drain, const queue::LinkStatus& status);
  std::uint64_t drains() const { return drains_; }
  // True if a drain has credit left, so it must find out whether the queue has more.
  bool seeks_end() const { return drain_ && room() > 0; }
  // The credit for which there is no message yet.
  std::uint32_t room() const { return credit_ - queued_; }
  bool holds_messages() const { return queued_ > 0 || !parked_.empty(); }
  // Frees the parked messages, and returns the offset of the first.
  std::optional<Ordinal> drop_parked();
  const Context& context() const { return context_; }
  const CallbackGuard& callbacks() const { return guard_; }

 private:
  queue::Delivery retain(queue::Delivery delivery);
  void update();
  void unpark();
  void report();

  const Context context_;
  std::uint32_t credit_ = 0;
  std::uint32_t queued_ = 0;  // deliveries in the sink; never more than the credit
  bool drain_ = false, echo_ = false;
  bool scheduled_ = false;
  std::uint64_t drains_ = 0;  // requested so far
  std::optional<queue::LinkStatus> status_;
  Fifo<queue::Delivery> parked_;  // wait for credit
  Charge parked_memory_;
  CallbackGuard guard_;
};

}  // namespace warren::service
