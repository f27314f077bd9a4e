// Deliverer: decides when a message that a queue has handed to a channel is sent to the client.
// Messages wait while the output is full, a large body is being sent, the work budget is
// exhausted, or the node has no routing lease. Owned by the channel; lives on its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>
#include "broker/base/fifo.h"
#include "broker/service/call_sequencer.h"
#include "broker/service/client.h"
#include "broker/service/consume/ack_tracker.h"
#include "broker/service/consume/body_hold.h"
#include "broker/service/consume/consumers.h"
#include "broker/service/consume/credit_flow.h"
#include "broker/service/sinks.h"

namespace warren::service {

class Deliverer final : public CreditSink {
 public:
  Deliverer(Client& client, CallSequencer& sequencer, Consumers& consumers, AckTracker& ack_tracker,
            DeliverySink& sink)
      : client_(client),
        sequencer_(sequencer),
        consumers_(consumers),
        ack_tracker_(ack_tracker),
        sink_(sink),
        withheld_memory_(client.context().memory(), Pool::output) {}

  void take(std::span<queue::Delivery> deliveries);
  // The answer to a get never waits. REQUIRES: it has a delivery.
  void take_got(const queue::GetReply& reply, GroupId group, bool no_ack);
  // A direct reply that finds no room waits on its sender's node. Null content only asks whether it
  // would have to wait.
  peers::ReplyStatus take_reply(std::string_view consumer, const queue::Content* content);

  const Fifo<queue::Delivery>& withheld() const { return withheld_; }
  std::size_t held_bytes() const { return withheld_memory_.bytes(); }
  void deliver_withheld();
  void pause() { paused_ = true; }
  void resume();
  bool sends_body() const override { return client_.parts().busy(sequencer_.number()); }
  // Runs `call` once, when a large body has been written completely.
  void when_body_sent(std::function<void()> call) { when_sent_ = std::move(call); }
  // Requeues the messages that wait for the consumer, and removes it.
  void end(const Consumer& consumer);

  // Lets consumers with link credit continue after a requeue or a large body.
  void wake_flows();
  void on_hold(std::uint32_t number, queue::OutcomeCode code);
  void on_tick(BootTime now);
  void rest() { withheld_.shrink_to_fit(); }
  void close();

 private:
  void send(std::vector<queue::Delivery> deliveries) override;
  std::vector<queue::Delivery> recall(ConsumerNumber consumer, std::size_t keep) override;
  bool awaits_requeues() const override { return ack_tracker_.windows().awaits_requeues(); }
  bool has_room() const override {
    if (body_hold_.waits() && !sink_.can_queue_bodies()) return false;
    if (client_.work_budget().holds_deliveries()) return false;
    return !paused_ && !sends_body() && sink_.has_room();
  }
  void copy_withheld();
  void recount_withheld();
  void deliver(Consumer& consumer, const queue::Delivery& delivery, BootTime now);
  void hand_out(OutgoingMessage outgoing, GroupId group, bool no_ack, BootTime now);
  void hand_out_copy(const Consumer& browser, const queue::Delivery& delivery);
  void send_parts(const queue::Delivery& delivery, GroupId group, bool no_ack);
  void hold_body(const Consumer& consumer, const queue::Delivery& delivery, BootTime now);
  void drop_hold() { body_hold_.drop(client_.batch(), sequencer_.origin(Purpose::none)); }

  Client& client_;
  CallSequencer& sequencer_;
  Consumers& consumers_;
  AckTracker& ack_tracker_;
  DeliverySink& sink_;
  DeliveryTag last_tag_;
  bool paused_ = false;
  Fifo<queue::Delivery> withheld_;
  std::size_t uncopied_ = 0;  // at most this many trailing messages share buffers with others
  Charge withheld_memory_;    // for the other messages
  BodyHold body_hold_;
  std::function<void()> when_sent_;
};

}  // namespace warren::service
