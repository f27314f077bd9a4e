// Link: an AMQP 1.0 source or destination: a connection with one link. A source gets no credit
// beyond the subscription's limit, so a finished transfer leaves nothing to requeue. One thread.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "broker/amqp10_codec/message_encoder.h"
#include "broker/amqp_client/amqp10_connection.h"
#include "broker/shovel/amqp10/transfer_reader.h"
#include "broker/shovel/transfer_end.h"

namespace warren::shovel {

class Link final : public TransferEnd {
 public:
  // Deliveries are charged to `allowance`. It is null for a destination.
  // The broker lists the connection under `name`. Without an address it is a source that attaches
  // to the queue of each subscription, with the addresses and options of RabbitMQ 4.
  Link(std::shared_ptr<AsyncEvent> event, std::shared_ptr<Allowance> allowance,
       const std::string& name, const std::optional<std::string>& address,
       bool attaches_on_subscribe = false);
  ~Link() override { connection_->close(); }

  // The error of a subscribe() that the broker has refused begins with this.
  static constexpr std::string_view attach_failure = "cannot attach: ";

  // With an address it keeps the link, and after an unfinished transfer only disconnect() may
  // follow. Otherwise it detaches, which requeues the unacknowledged messages.
  asio::awaitable<Outcome<>> reopen() override;
  void flush() override;
  void for_each_body(const std::function<void(Body&)>& visit) override;
  asio::awaitable<Outcome<>> subscribe(Subscription subscription) override;
  bool cancel() override;
  void acknowledge_through(const Message& last, std::uint64_t count) override;
  void acknowledge(std::uint64_t tag) override;
  void discard_deliveries() override;
  bool is_drained() override;
  asio::awaitable<Outcome<>> select_confirms() override { return status(); }
  std::uint64_t publish(const Message& message, bool mandatory) override;
  bool is_congested() const override;
  bool is_blocked() const override { return connection_->link().is_blocked(); }
  // The protocol does not tell which alarm it is.
  bool is_blocked_on_memory() const override { return is_blocked(); }

 private:
  struct Demand {
    std::uint64_t allowed = 0;    // messages since the attach
    std::uint64_t remaining = 0;  // how many more the subscription may allow
    Clock::time_point changed;    // by new credit or by a delivery
  };

  amqp_client::BasicConnection& connection() override { return *connection_; }
  asio::awaitable<Outcome<>> status();
  asio::awaitable<Outcome<>> wait_until(std::function<bool()> is_done);
  asio::awaitable<Outcome<>> detach();
  void allow_more(std::uint64_t count);
  bool on_part(const amqp_client::DeliveryPart& part);
  void continue_writing();
  void write_message();

  const std::string name_;
  const std::optional<std::string> address_;
  std::shared_ptr<amqp_client::Amqp10Connection> connection_;
  std::optional<TransferReader> deliveries_;
  Demand demand_;
  bool discards_deliveries_ = false;
  amqp10::MessageEncoder encoder_;
  Body body_;  // of the message that is being written
  std::uint64_t body_offset_ = 0;
  std::uint64_t published_ = 0;
};

}  // namespace warren::shovel
