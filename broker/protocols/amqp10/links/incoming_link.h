// IncomingLink: a link on which the client sends. It counts credit, groups transfer frames into
// deliveries, and writes their outcomes. Owned by its session; lives on its reactor.
// Source: AMQP 1.0 §2.6.7, §2.6.12, §2.6.14.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include "broker/protocols/amqp10/links/link.h"

namespace warren::amqp10 {

class IncomingLink : public Link {
 public:
  IncomingLink(const Place& place, const Attach& attach, std::uint64_t max_message_size);

  void on_flow(const Flow& flow) final;
  Checked<void> on_transfer(const Transfer& transfer, std::string_view payload) final;

 protected:
  struct Delivery {
    std::uint32_t id = 0;
    bool is_settled = false;  // the client expects no outcome
    bool settles_first = true;
    std::optional<std::string> txn_id;
  };

  // The delivery that is arriving, or the last one.
  const Delivery& delivery() const { return delivery_; }
  bool is_receiving() const { return is_receiving_; }
  // Raises the credit to `target` once it is at most half of that.
  void renew_credit(std::uint32_t target);
  // Consecutive acceptances become one frame, which flush_outcomes() writes at the latest.
  void accept(const Delivery& delivery);
  void report(const Delivery& delivery, DeliveryState state);
  void flush_outcomes();
  inspect::IncomingLink row(std::string_view address, std::size_t unconfirmed) const;

 private:
  // is_receiving() is false during the call for a delivery's last frame.
  virtual Checked<void> on_payload(std::string_view payload) = 0;
  virtual void on_aborted() = 0;

  Checked<void> begin_delivery(const Transfer& transfer);
  void write_flow();

  const std::uint64_t max_message_size_;
  const SenderSettleMode sender_mode_;
  const ReceiverSettleMode receiver_mode_;
  std::uint32_t delivery_count_, credit_ = 0;
  Delivery delivery_;
  std::uint64_t delivery_bytes_ = 0;
  bool is_receiving_ = false;
  std::optional<Disposition> accepted_;
};

}  // namespace warren::amqp10
