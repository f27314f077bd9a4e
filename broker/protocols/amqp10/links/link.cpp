#include "broker/protocols/amqp10/links/link.h"

#include <iterator>
#include "broker/runtime/log.h"

namespace warren::amqp10 {

namespace {

ChannelNumber free_channel_number(const ConnectionContext& context) {
  ChannelNumber number = context.links.empty() ? ChannelNumber() : context.links.rbegin()->first;
  while (!number || context.links.contains(number))
    ++number;
  return number;
}

}  // namespace

Link::Link(const Place& place, const Attach& attach)
    : place_(place), name_(attach.name), channel_number_(free_channel_number(place.context)) {
  context().links[channel_number_] = this;
}

Link::~Link() {
  context().links.erase(channel_number_);
}

void Link::start(const Attach& attach, Value performative) {
  request_ = encode_value(performative);
  client().flow_control().add_backlog(std::ssize(request_));
  check(open(attach));
}

Attach Link::request() const {
  return decode<Attach>(Value::of(request_)).value();
}

Attach Link::default_answer() const {
  const Attach asked = request();
  const bool sends = asked.role == Role::receiver;
  return {.name = name_,
          .handle = place_.handle,
          .role = sends ? Role::sender : Role::receiver,
          .snd_settle_mode = asked.snd_settle_mode,
          .rcv_settle_mode = asked.rcv_settle_mode,
          .source = asked.source,
          .target = asked.target,
          .initial_delivery_count = sends ? std::optional(0u) : std::nullopt,
          .max_message_size = sends ? asked.max_message_size : context().settings.max_message_size};
}

void Link::answer(const Attach& attach) {
  const bool fits = place_.flow.write(attach);
  drop_request();
  if (!fits)
    place_.session.fail({condition::frame_size_too_small,
                         "the answer to an attach exceeds the client's max-frame-size"});
}

void Link::drop_request() {
  client().flow_control().add_backlog(-std::ssize(request_));
  std::string().swap(request_);
}

void Link::on_detach(const Detach& detach) {
  detach_received_ = true;
  closes_ = detach.closed;
  if (detach.closed && !detach.error && is_open()) on_close_requested();
  finish();
}

void Link::on_turn_end() {
  is_scheduled_ = false;
  if (state_ <= State::finishing && is_answered()) flush();
  if (state_ == State::finishing) finish();
  if (is_released() && detach_received_)
    write_detach(detach_error_ ? std::optional(*detach_error_) : std::nullopt);
}

void Link::finish() {
  if (state_ > State::finishing) return;
  state_ = State::finishing;
  poll();
  if (is_answered() && is_done()) begin_release();
}

void Link::abort() {
  begin_release();
  drop_request();
  detach_sent_ = true;
}

void Link::begin_release() {
  if (state_ > State::finishing) return;
  state_ = State::releasing;
  release(guard_.guard([this] {
    state_ = State::released;
    wake();
  }));
}

void Link::fail(const Failure& why) {
  if (state_ > State::finishing) return;
  if (why.scope != Failure::Scope::link) return place_.session.fail(why);
  const AmqpError error = wire_error(why);
  runtime::log_warning("connection {}, link '{}': {}: {}", client().name(), name_, error.condition,
                       error.description);
  begin_release();
  if (!is_answered()) {
    // An attach without the broker's terminus announces the detach (AMQP 1.0 §2.6.3).
    Attach refusal = default_answer();
    refusal.source.reset();
    refusal.target.reset();
    answer(refusal);
  }
  write_detach(error);
}

void Link::fail_detach(const Failure& why) {
  detach_error_ = std::make_unique<AmqpError>(wire_error(why));
  runtime::log_warning("connection {}, link '{}': {}: {}", client().name(), name_,
                       detach_error_->condition, detach_error_->description);
}

void Link::write_detach(const std::optional<AmqpError>& error) {
  if (!detach_sent_) place_.flow.write(Detach{place_.handle, closes_, error});
  detach_sent_ = true;
  poll();
}

}  // namespace warren::amqp10
