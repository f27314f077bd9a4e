// SourceFlow: the source's side of one transfer. It starts and ends the deliveries, and
// acknowledges the messages that the window releases. Owned by a Transfer. One thread.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/shovel/transfer/consumer_control.h"
#include "broker/shovel/transfer/drain_detector.h"
#include "broker/shovel/transfer/window.h"
#include "broker/shovel/transfer_engine.h"

namespace warren::shovel {

class SourceFlow {
 public:
  // All arguments must outlive this. `is_controlled`: a ConsumerControl decides when to consume.
  SourceFlow(TransferEngine& engine, TransferStatus& status, const TransferRequest& request,
             Window& window, bool is_controlled);

  TransferEnd& end() { return from_; }
  asio::awaitable<Outcome<>> start();
  // Fails if the source has failed, or has not answered in time.
  Outcome<> process_replies();
  // Starts, cancels or probes the consumer as needed.
  void update_consumer(bool is_refused);
  // Asks for the next messages of a transfer `by_get`.
  void get();
  // The latest time for the next update_consumer().
  Clock::time_point next_wakeup() const;

  // Call for each message that enters the window.
  void on_taken(std::uint64_t tag);
  // Call for a message that stays at the source; see TransferRequest::takes.
  void on_left() { ++left_; }
  // Without `keeps_credit_exact`, it holds back no acknowledgement, as the transfer is failing.
  Outcome<> acknowledge(bool keeps_credit_exact);
  // Otherwise these messages would be transferred twice. A stream position cannot record gaps.
  void acknowledge_out_of_order();

  // Lowers the limit to the messages that the source may already have sent.
  void end_credit();
  // Leaves all further messages at the source.
  void defer() { is_deferred_ = true; }
  bool wants_more() const { return !is_deferred_ && consumed() < limit_; }
  // The messages that have arrived must wait; see TransferRequest::may_be_auto_delete.
  bool holds_back() const { return guards_queue() && !request_.has_demand(); }
  // More messages can arrive before any is acknowledged.
  bool expects_more() { return arrived() < limit_ && flow_ == Flow::open && !from_.is_paused(); }
  // No more messages arrive.
  bool has_ended() const;

 private:
  enum class Flow : std::uint8_t { open, cancelling, closed };

  std::uint64_t consumed() const { return acknowledged_ + left_ + window_.size(); }
  std::uint64_t arrived() const { return consumed() + from_.inbox().messages.size(); }
  bool guards_queue() const;
  Subscription subscription(std::uint64_t prefetch) const;
  void process(const amqp::Method& reply);
  void control_consumer(bool is_ending, bool is_refused);
  void probe_backlog();
  bool is_drained();
  void acknowledge_each(std::uint64_t count);

  TransferEngine& engine_;
  TransferStatus& status_;
  const TransferRequest& request_;
  Window& window_;
  TransferEnd& from_;
  std::uint64_t limit_;
  const std::uint64_t prefetch_;
  Flow flow_ = Flow::open;
  DrainDetector drain_detector_;
  std::optional<ConsumerControl> control_;
  Clock::time_point control_sent_at_, probed_at_;
  bool awaits_backlog_ = false, is_deferred_ = false;
  bool has_seen_other_consumer_ = false;  // since the last update_consumer()
  std::uint64_t acknowledged_ = 0;        // released from the window
  std::uint64_t gets_ = 0;  // basic.get requests sent, except those with no message to keep
  std::uint64_t left_ = 0;
  // Messages that the ack mode acknowledges before their confirm, and the tag of the last.
  std::uint64_t early_count_ = 0, early_tag_ = 0;
};

}  // namespace warren::shovel
