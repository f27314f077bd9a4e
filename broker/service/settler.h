// Settler: knows the messages that one conversation has handed to its program, and decides what
// their groups are told of them: settled, given back, or taken by the socket. Owned by the
// conversation; its reactor.
#pragma once

#include <cstdint>
#include <optional>
#include "broker/runtime/timer.h"
#include "broker/service/client.h"
#include "broker/service/consumer_windows.h"
#include "broker/service/delivery.h"
#include "broker/service/fifo.h"
#include "broker/service/order.h"

namespace warren::service {

class Settler {
 public:
  Settler(Client& client, Order& order)
      : client_(client), order_(order), windows_(client.broker().groups()) {}

  UnackedTable& unacked() { return unacked_; }
  const UnackedTable& unacked() const { return unacked_; }
  ConsumerWindows& windows() { return windows_; }
  const ConsumerWindows& windows() const { return windows_; }

  // Both wait until the output is sent up to `sent_at`.
  void ack_when_sent(const AutoAck& ack) { auto_acks_.push_back(ack); }
  void report_when_sent(DeliveryReports::To to, std::uint64_t octets, std::uint64_t sent_at) {
    reports_.add(to, octets, sent_at);
  }

  // Of an entry that was taken from unacked(). ConsumerWindows::tell() follows the last.
  void settle(const Handed& handed, queue::SettleKind kind);
  // Of one that a transaction settles.
  void count(const Handed& handed, queue::SettleKind kind);
  // The program has not seen it, so this is no failed delivery.
  void give_back(GroupId group, const queue::Delivery& delivery);
  // The same where its consumer is gone.
  void give_back(const queue::Delivery& delivery);
  // Gives back the messages that the consumer has held for `timeout`.
  void take_from(ConsumerNumber consumer, BootTime now, Milliseconds timeout);

  void on_returned(GroupId group);
  void on_sent(std::uint64_t octets);
  void on_tick();
  void rest();
  // `output_arrives`: all that was written will still reach the program.
  void close(bool output_arrives);

 private:
  void send(GroupId group, QueueId queue, queue::SettleKind kind, const queue::Held& held);
  void send_acks(std::uint64_t sent_octets);
  void report(DeliveryReports::To to, std::uint64_t messages);

  Client& client_;
  Order& order_;
  UnackedTable unacked_;
  ConsumerWindows windows_;
  Fifo<AutoAck> auto_acks_;
  DeliveryReports reports_;
  std::optional<runtime::Timer> report_timer_;  // none at rest
};

}  // namespace warren::service
