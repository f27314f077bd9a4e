#include "broker/protocols/amqp10/links/incoming_link.h"

#include <fmt/format.h>
#include <utility>
#include "broker/protocols/amqp10/serial_number.h"

namespace warren::amqp10 {

IncomingLink::IncomingLink(const Place& place, const Attach& attach, std::uint64_t max_message_size)
    : Link(place, attach),
      max_message_size_(max_message_size),
      sender_mode_(attach.snd_settle_mode),
      receiver_mode_(attach.rcv_settle_mode),
      delivery_count_(attach.initial_delivery_count.value_or(0)) {}

// A sender may give up credit by advancing its count.
void IncomingLink::on_flow(const Flow& flow) {
  if (flow.delivery_count && serial_distance(delivery_count_, *flow.delivery_count) > 0) {
    credit_ = Allowance{delivery_count_, credit_}.left_at(*flow.delivery_count);
    delivery_count_ = *flow.delivery_count;
  }
  if (flow.echo && is_answered()) write_flow();
}

void IncomingLink::renew_credit(std::uint32_t target) {
  if (target == 0 || credit_ > target / 2 || !is_open()) return;
  credit_ = target;
  write_flow();
}

void IncomingLink::write_flow() {
  place().flow.write_flow(
      {.handle = place().handle, .delivery_count = delivery_count_, .link_credit = credit_});
}

Checked<void> IncomingLink::on_transfer(const Transfer& transfer, std::string_view payload) {
  if (!is_receiving_) {
    if (auto begun = begin_delivery(transfer); !begun) return begun;
  } else if (transfer.delivery_id.value_or(delivery_.id) != delivery_.id ||
             (transfer.state.txn_id && transfer.state.txn_id != delivery_.txn_id)) {
    return link_failure(condition::invalid_field,
                        "the delivery-id or the transaction changed within a delivery");
  }
  delivery_.is_settled |= transfer.settled.value_or(false);
  is_receiving_ = transfer.more && !transfer.aborted;
  if (transfer.aborted) {
    on_aborted();
    return {};
  }
  delivery_bytes_ += payload.size();
  if (delivery_bytes_ > max_message_size_)
    return session_failure(condition::message_size_exceeded,
                           fmt::format("message size ({} bytes) > maximum message size ({} bytes)",
                                       delivery_bytes_, max_message_size_));
  return on_payload(payload);
}

Checked<void> IncomingLink::begin_delivery(const Transfer& transfer) {
  if (!transfer.delivery_id)
    return link_failure(condition::invalid_field,
                        "the first transfer of a delivery has no delivery-id");
  constexpr std::size_t longest_txn_id = 32;  // AMQP 1.0 §4.5.4
  if (transfer.state.txn_id.value_or("").size() > longest_txn_id)
    return link_failure(condition::invalid_field, "the transaction id is too long");
  if (transfer.resume)
    return link_failure(condition::not_implemented, "deliveries cannot be resumed");
  if (transfer.message_format.value_or(0) != 0)
    return link_failure(condition::not_implemented, "only message-format 0 is supported");
  if (credit_ == 0)
    return link_failure(condition::transfer_limit_exceeded, "the link has no credit");
  --credit_;
  ++delivery_count_;
  delivery_.id = *transfer.delivery_id;
  delivery_.txn_id = transfer.state.txn_id;
  delivery_.is_settled = false;
  delivery_.settles_first =
      transfer.rcv_settle_mode.value_or(receiver_mode_) == ReceiverSettleMode::first;
  delivery_bytes_ = 0;
  return {};
}

void IncomingLink::accept(const Delivery& delivery) {
  if (delivery.is_settled) return;
  if (delivery.txn_id) return report(delivery, {Outcome::accepted});
  // A range does not wrap around, because some clients iterate over it naively.
  if (accepted_ && accepted_->settled == delivery.settles_first && delivery.id != 0 &&
      accepted_->last.value_or(accepted_->first) + 1 == delivery.id) {
    accepted_->last = delivery.id;
    return;
  }
  flush_outcomes();
  accepted_ =
      Disposition{Role::receiver, delivery.id, {}, delivery.settles_first, {Outcome::accepted}};
  wake();
}

void IncomingLink::report(const Delivery& delivery, DeliveryState state) {
  if (delivery.is_settled) return;
  flush_outcomes();
  if (delivery.txn_id) state.txn_id = *delivery.txn_id;
  place().flow.write(
      Disposition{Role::receiver, delivery.id, {}, delivery.settles_first, std::move(state)});
}

void IncomingLink::flush_outcomes() {
  if (accepted_) place().flow.write(*accepted_);
  accepted_.reset();
}

inspect::IncomingLink IncomingLink::row(std::string_view address, std::size_t unconfirmed) const {
  constexpr const char* mode_names[] = {"unsettled", "settled", "mixed"};
  return {.handle = place().handle,
          .link_name = name(),
          .target_address = std::string(address),
          .snd_settle_mode = mode_names[std::to_underlying(sender_mode_)],
          .max_message_size = max_message_size_,
          .delivery_count = delivery_count_,
          .credit = credit_,
          .unconfirmed_messages = unconfirmed};
}

}  // namespace warren::amqp10
