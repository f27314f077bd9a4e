#include "broker/amqp_client/amqp10_link.h"

#include <algorithm>
#include <array>
#include <bit>

namespace warren::amqp_client {

namespace {

constexpr std::uint16_t session_channel = 0;
// Link credit and TCP limit the input, so the window does not. Every flow renews it.
constexpr std::uint32_t session_window = INT32_MAX;
// RabbitMQ's older address formats declare a durable queue only for a durable terminus.
constexpr std::uint32_t durable_terminus = 2;

// The remaining window or credit, after the frames or messages that the broker has not seen yet.
std::uint32_t left_of(std::uint32_t granted, std::uint32_t in_flight) {
  return granted - std::min(granted, in_flight);
}

}  // namespace

std::string text_of(const amqp10::AmqpError& error) {
  return error.description.empty() ? error.condition : error.condition + ": " + error.description;
}

bool Amqp10Link::attach(std::string_view name) {
  frames_.write(session_channel, amqp10::Begin{.incoming_window = session_window,
                                               .outgoing_window = session_window});
  return options_.is_absent || write_attach(name);
}

// A new handle keeps the broker from taking late deliveries for the previous link as this one's.
bool Amqp10Link::attach_receiver(Options options, std::string_view name) {
  CHECK(state_ == State::detached && options.role == amqp10::Role::receiver, "a second link");
  options_ = std::move(options);
  receiver_ = {};
  handle_ = handle_ < session_.handle_max ? handle_ + 1 : 0;
  return write_attach(name);
}

bool Amqp10Link::write_attach(std::string_view name) {
  state_ = State::attaching;
  amqp10::Attach request{.name = name,
                         .handle = handle_,
                         .role = options_.role,
                         .snd_settle_mode = options_.presettled
                                                ? amqp10::SenderSettleMode::settled
                                                : amqp10::SenderSettleMode::unsettled,
                         .source = amqp10::Source{},
                         .target = amqp10::Target{},
                         .properties = amqp10::Value::of(options_.properties)};
  if (sends()) {
    request.target = amqp10::Target{.address = options_.address, .durable = durable_terminus};
    request.initial_delivery_count = 0;
  } else {
    request.source = amqp10::Source{.address = options_.address,
                                    .durable = durable_terminus,
                                    .filter = amqp10::Value::of(options_.filter),
                                    .default_outcome = {.outcome = amqp10::Outcome::released}};
  }
  return frames_.write(session_channel, request);
}

void Amqp10Link::detach() {
  if (state_ == State::detached || state_ == State::detaching) return;
  state_ = State::detaching;
  frames_.write(session_channel, amqp10::Detach{.handle = handle_, .closed = true});
}

void Amqp10Link::end() {
  detach();
  frames_.write(session_channel, amqp10::End{});
}

template <typename Performative>
std::expected<bool, std::string> Amqp10Link::dispatch(amqp10::Value encoded) {
  const auto decoded = amqp10::decode<Performative>(encoded);
  if (!decoded) return std::unexpected(text_of(decoded.error()));
  on(*decoded);
  return true;
}

std::expected<bool, std::string> Amqp10Link::handle(const amqp10::Frame& frame) {
  const amqp10::Value encoded = frame.performative;
  switch (encoded.descriptor()) {
    case amqp10::Descriptor::transfer:
      return on_transfer(frame);
    case amqp10::Descriptor::disposition:
      return dispatch<amqp10::Disposition>(encoded);
    case amqp10::Descriptor::flow:
      return dispatch<amqp10::Flow>(encoded);
    case amqp10::Descriptor::begin:
      return dispatch<amqp10::Begin>(encoded);
    case amqp10::Descriptor::attach:
      return on_attach(encoded);
    case amqp10::Descriptor::detach:
      if (std::exchange(state_, State::detached) == State::detaching) return true;
      return std::unexpected(reason_in<amqp10::Detach>(encoded, "the broker detached the link"));
    case amqp10::Descriptor::end:
      return std::unexpected(reason_in<amqp10::End>(encoded, "the broker ended the session"));
    default:
      return std::unexpected("the broker sent an unexpected frame");
  }
}

void Amqp10Link::on(const amqp10::Begin& begin) {
  session_.next_incoming_id = begin.next_outgoing_id;
  session_.remote_window = begin.incoming_window;
  session_.is_blocked = begin.incoming_window == 0;
  session_.handle_max = begin.handle_max;
  session_.has_begun = true;
}

// A broker refuses a link with a null terminus, and gives the reason in the detach that follows.
std::expected<bool, std::string> Amqp10Link::on_attach(amqp10::Value encoded) {
  const auto reply = amqp10::decode<amqp10::Attach>(encoded);
  if (!reply) return std::unexpected(text_of(reply.error()));
  if (sends() ? reply->target.has_value() : reply->source.has_value()) state_ = State::attached;
  sender_.max_message_size = reply->max_message_size;
  if (sends() || !is_attached()) return true;
  delivery_count_ = reply->initial_delivery_count.value_or(0);
  if (!options_.presettled && reply->snd_settle_mode == amqp10::SenderSettleMode::settled)
    return std::unexpected("the broker sends only settled messages, which could be lost");
  return true;
}

void Amqp10Link::on(const amqp10::Flow& flow) {
  session_.remote_window =
      left_of(flow.incoming_window, session_.next_outgoing_id - flow.next_incoming_id.value_or(0));
  session_.is_blocked = flow.incoming_window == 0;
  if (sends() && flow.handle && flow.link_credit) {
    sender_.credit = left_of(*flow.link_credit, delivery_count_ - flow.delivery_count.value_or(0));
    sender_.drain = flow.drain;
  }
  if (!sends() && options_.drains && is_attached() && flow.handle && flow.delivery_count) {
    const std::uint32_t unused = std::min(credit(), *flow.delivery_count - delivery_count_);
    delivery_count_ += unused;
    receiver_.received += unused;
    receiver_.is_drained |= unused > 0 && credit() == 0;
  }
  if (flow.echo && is_attached()) write_flow();
}

void Amqp10Link::on(const amqp10::Disposition& disposition) {
  if (!sends() || disposition.role != amqp10::Role::receiver) return;
  const amqp10::Outcome outcome = disposition.state.outcome;
  if (!disposition.settled) {
    if (outcome == amqp10::Outcome::none || outcome == amqp10::Outcome::received) return;
    frames_.write(session_channel, amqp10::Disposition{amqp10::Role::sender, disposition.first,
                                                       disposition.last, true});
  }
  // Message n has the delivery id n - 1, modulo 2^32.
  const auto sent = static_cast<std::int64_t>(sender_.sent);
  const auto number_of = [sent](std::uint32_t id) {
    return sent + 1 + static_cast<std::int32_t>(id - static_cast<std::uint32_t>(sent));
  };
  const std::int64_t first = std::max<std::int64_t>(1, number_of(disposition.first));
  const std::int64_t last = std::min(sent, number_of(disposition.last.value_or(disposition.first)));
  if (first > last) return;
  handlers_.on_settled({static_cast<std::uint64_t>(first), static_cast<std::uint64_t>(last),
                        outcome == amqp10::Outcome::accepted});
}

std::expected<bool, std::string> Amqp10Link::on_transfer(const amqp10::Frame& frame) {
  const auto transfer = amqp10::decode<amqp10::Transfer>(frame.performative);
  if (!transfer) return std::unexpected(text_of(transfer.error()));
  if (is_detaching()) {
    ++session_.next_incoming_id;
    return true;
  }
  if (sends() || credit() == 0) return std::unexpected("the broker sent a message without credit");
  const auto id = receiver_.partial_id ? receiver_.partial_id : transfer->delivery_id;
  if (!id || transfer->delivery_id.value_or(*id) != *id)
    return std::unexpected("the broker sent a transfer with a missing or wrong delivery-id");
  if (transfer->message_format.value_or(0) != 0)
    return std::unexpected("the broker sent a message in a vendor's format");
  if (!receiver_.first_unaccepted_id) receiver_.first_unaccepted_id = id;
  const bool is_last = !transfer->more || transfer->aborted;
  if (!handlers_.on_part({*id, frame.payload, !receiver_.partial_id, is_last, transfer->aborted}))
    return false;
  ++session_.next_incoming_id;
  receiver_.partial_id = is_last ? std::nullopt : id;
  if (!is_last) return true;
  ++delivery_count_;
  if (transfer->aborted) {
    write_flow();  // replaces the credit that it used
  } else {
    ++receiver_.received;
    allow(receiver_.allowed);
  }
  return true;
}

std::size_t Amqp10Link::begin_frame(std::size_t bytes, bool more) {
  CHECK(can_send(), "a transfer without credit or window");
  amqp10::Transfer transfer{.handle = handle_, .more = more};
  const auto id = static_cast<std::uint32_t>(sender_.sent);
  const auto tag = std::bit_cast<std::array<char, sizeof id>>(id);
  if (!sender_.is_partial) {
    transfer.delivery_id = id;
    transfer.delivery_tag = std::string_view(tag.data(), tag.size());
    transfer.message_format = 0;
    transfer.settled = options_.presettled;
    ++sender_.sent;
    ++delivery_count_;
    --sender_.credit;
  }
  ++session_.next_outgoing_id;
  --session_.remote_window;
  const std::size_t fitting = frames_.begin_transfer(session_channel, transfer, bytes);
  sender_.is_partial = more || fitting < bytes;
  return fitting;
}

void Amqp10Link::answer_drain() {
  if (!is_attached() || !sender_.drain || sender_.is_partial || sender_.credit == 0) return;
  delivery_count_ += std::exchange(sender_.credit, 0);
  write_flow();
}

// A flow is sent only if it at least doubles the credit.
void Amqp10Link::allow(std::uint64_t total) {
  receiver_.allowed = total;
  if (total <= receiver_.granted || total - receiver_.granted < credit()) return;
  receiver_.granted = total;
  receiver_.is_drained = false;
  write_flow();
}

void Amqp10Link::accept(std::uint32_t delivery_id, bool multiple) {
  const std::uint32_t first =
      multiple ? std::exchange(receiver_.first_unaccepted_id, delivery_id + 1).value_or(delivery_id)
               : delivery_id;
  frames_.write(session_channel, amqp10::Disposition{amqp10::Role::receiver,
                                                     first,
                                                     delivery_id,
                                                     true,
                                                     {.outcome = amqp10::Outcome::accepted}});
}

std::uint32_t Amqp10Link::credit() const {
  return sends() ? sender_.credit
                 : static_cast<std::uint32_t>(receiver_.granted - receiver_.received);
}

void Amqp10Link::write_flow() {
  frames_.write(session_channel, amqp10::Flow{.next_incoming_id = session_.next_incoming_id,
                                              .incoming_window = session_window,
                                              .next_outgoing_id = session_.next_outgoing_id,
                                              .outgoing_window = session_window,
                                              .handle = handle_,
                                              .delivery_count = delivery_count_,
                                              .link_credit = credit(),
                                              .drain = sender_.drain || options_.drains});
}

}  // namespace warren::amqp_client
