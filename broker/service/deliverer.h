// Deliverer: decides when a message that a queue has handed to a conversation goes to the program.
// Messages wait while the output is full, a large body is under way, or the turn is used up. Owned
// by the conversation; its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string_view>
#include <utility>
#include "broker/service/body_hold.h"
#include "broker/service/client.h"
#include "broker/service/consumers.h"
#include "broker/service/fifo.h"
#include "broker/service/order.h"
#include "broker/service/settler.h"
#include "broker/service/sinks.h"

namespace warren::service {

class Deliverer {
 public:
  Deliverer(Client& client, Order& order, Consumers& consumers, Settler& settler,
            DeliverySink& sink)
      : client_(client), order_(order), consumers_(consumers), settler_(settler), sink_(sink) {}

  void take(std::span<queue::Delivery> deliveries);
  // The answer to a get never waits. REQUIRES: it has a delivery.
  void take_got(const queue::GetReply& reply, GroupId group, bool no_ack);
  // Direct replies are kept nowhere. False: there is no room for it.
  bool take_reply(std::string_view consumer, const queue::Content& content);

  const Fifo<queue::Delivery>& withheld() const { return withheld_; }
  void deliver_withheld();
  void pause() { paused_ = true; }
  void resume();
  bool sends_body() const { return client_.parts().busy(order_.number()); }
  // Once, when a large body is written to its last octet.
  void when_body_sent(std::function<void()> call) { when_sent_ = std::move(call); }
  // Gives back the messages that wait for it, and removes it from the consumers.
  void end(const Consumer& consumer);

  void on_hold(std::uint32_t number, queue::OutcomeCode code);
  void on_tick(BootTime now);
  void rest() { withheld_.shrink_to_fit(); }
  void close();

 private:
  bool has_room() const { return !paused_ && !sends_body() && sink_.has_room(); }
  void copy_withheld();
  void deliver(const Consumer& consumer, const queue::Delivery& delivery, BootTime now);
  void hand_out(Handout handout, GroupId group, bool no_ack, BootTime now);
  void send_parts(const queue::Delivery& delivery, GroupId group, bool no_ack);
  void hold_body(const Consumer& consumer, const queue::Delivery& delivery, BootTime now);
  void drop_hold() { body_hold_.drop(client_.batch(), order_.origin(Purpose::none)); }

  Client& client_;
  Order& order_;
  Consumers& consumers_;
  Settler& settler_;
  DeliverySink& sink_;
  DeliveryTag last_tag_;
  bool paused_ = false;
  Fifo<queue::Delivery> withheld_;
  std::size_t uncopied_ = 0;  // so many of the last, at most, share buffers with other messages
  BodyHold body_hold_;
  std::function<void()> when_sent_;
};

}  // namespace warren::service
