#include "broker/shovel/channel.h"

#include <algorithm>

#include "broker/amqp_codec/native_frames.h"

namespace warren::shovel {

namespace {

using amqp_client::Connection;
using amqp_client::data_channel;

constexpr std::uint32_t largest_frame = 8u << 20;
// Small body frames keep the read buffer of a consuming connection small.
constexpr std::uint32_t delivery_frame = 16u << 10;
constexpr std::size_t content_header_bytes = 12;  // before the properties

Connection::Options connection_options(const std::string& name, bool consumes,
                                       bool wants_native_frames) {
  amqp::FieldTable capabilities;
  for (const char* one :
       {"publisher_confirms", "basic.nack", "consumer_cancel_notify", "connection.blocked",
        "authentication_failure_close", "warren.blocked_updates"})
    capabilities.add(one, true);
  if (wants_native_frames) capabilities.add(amqp::native_frames_capability, true);
  const amqp::FieldTable properties{
      {"product", "Warren"}, {"connection_name", name}, {"capabilities", capabilities}};
  return {.handshake = {.client_properties = properties,
                        .frame_max = consumes ? delivery_frame : largest_frame,
                        .heartbeat_timeout_s = 30},
          .max_incoming_frame_bytes = largest_frame,
          .initial_read_bytes = 2u << 10,
          .normal_read_bytes = delivery_frame + (4u << 10),
          .heartbeat_interval = std::chrono::seconds(10),
          .max_silent_intervals = 6};
}

}  // namespace

Channel::Channel(std::shared_ptr<AsyncEvent> event, std::shared_ptr<Allowance> allowance,
                 const std::string& name, bool wants_native_frames)
    : TransferEnd(std::move(event)),
      connection_(std::make_shared<Connection>(
          event_->executor(),
          connection_options(name, allowance != nullptr, wants_native_frames))) {
  if (allowance) deliveries_.emplace(std::move(allowance));
  connection_->set_handlers(
      {.on_frame =
           [this](const amqp::Frame& frame) {
             if (!on_frame(frame)) connection_->pause();
           },
       .on_read = [this] { event_->notify(); },
       .on_written = [this](std::size_t bytes) { on_written(bytes); },
       .on_closed = [this](const amqp_client::CloseReason& reason) { close(reason.summary); }});
}

void Channel::prepare(Uri& uri) {
  if (uri.account.user.empty()) uri.account = {"guest", "guest"};
  is_in_process_ = uri.host.empty();
}

asio::awaitable<Outcome<>> Channel::reopen() {
  if (!is_connected()) co_return std::unexpected(inbox_.error);
  if (has_native_frames() && deliveries_) deliveries_->accept_native_frames();
  inbox_.error.clear();
  inbox_.code = 0;
  const bool was_open = std::exchange(is_open_, false);
  // The broker sends close-ok even if it is closing the channel at the same moment.
  if (was_open) send(amqp::ChannelClose{200, "done"});
  discard_deliveries();
  resume();
  if (was_open) {
    const auto closed = co_await reply(amqp::ChannelCloseOk::info.key());
    if (!closed) co_return std::unexpected(closed.error());
  }
  inbox_.confirms.clear();
  inbox_.replies.clear();
  discards_deliveries_ = false;
  published_ = 0;
  const auto opened = co_await call<amqp::ChannelOpenOk>(amqp::ChannelOpen{});
  co_return without_value(opened);
}

asio::awaitable<Outcome<>> Channel::subscribe(Subscription subscription) {
  send(amqp::BasicQos{0, subscription.prefetch});
  const auto started = co_await call<amqp::BasicConsumeOk>(
      amqp::BasicConsume{.queue = subscription.queue, .arguments = subscription.arguments});
  if (started) consumer_tag_ = started->consumer_tag;
  co_return without_value(started);
}

bool Channel::cancel() {
  send(amqp::BasicCancel{consumer_tag_});
  return true;
}

void Channel::acknowledge_through(const Message& last, std::uint64_t) {
  send(amqp::BasicAck{last.tag, true});
}

void Channel::acknowledge(std::uint64_t tag) {
  send(amqp::BasicAck{tag, false});
}

asio::awaitable<Outcome<>> Channel::select_confirms() {
  const auto selected = co_await call<amqp::ConfirmSelectOk>(amqp::ConfirmSelect{});
  co_return without_value(selected);
}

// Skips the replies to methods that were sent with send().
asio::awaitable<Outcome<amqp::Method>> Channel::reply(std::uint32_t wanted) {
  flush();
  for (const auto deadline = Clock::now() + reply_timeout; Clock::now() < deadline;) {
    while (!inbox_.replies.empty()) {
      amqp::Method method = std::move(inbox_.replies.front());
      inbox_.replies.pop_front();
      if (amqp::info_of(method).key() == wanted) co_return method;
    }
    if (!inbox_.error.empty()) co_return std::unexpected(inbox_.error);
    co_await event_->wait(deadline);
  }
  time_out();
  co_return std::unexpected(inbox_.error);
}

void Channel::send(const amqp::Method& method) {
  if (unwritten_.body.size() > 0) return unwritten_.methods.push_back(method);
  connection_->send(method);
}

std::uint64_t Channel::publish(const Message& message, bool mandatory) {
  CHECK(!is_congested(), "a publish on a congested channel");
  connection_->writer().method(
      data_channel, amqp::BasicPublish{0, message.exchange, message.routing_key, mandatory});
  if (has_native_frames())
    amqp::write_native_frames(connection_->writer(), data_channel, message.native);
  connection_->writer().content_header(data_channel, message.properties, message.body.size());
  unwritten_.body = message.body;
  write_body();
  return ++published_;
}

void Channel::write_body() {
  auto& [body, offset, methods] = unwritten_;
  const std::size_t limit = piece_bytes(body);
  while (offset < body.size() && connection_->unsent_bytes() < limit) {
    const auto piece = body.read(offset, std::min<std::uint64_t>(limit, body.size() - offset));
    if (!piece) return close(piece.error());
    connection_->writer().body(data_channel, *piece);
    offset += piece->size();
  }
  if (offset < body.size()) return;
  for (const amqp::Method& method : std::exchange(unwritten_, {}).methods)
    send(method);
}

bool Channel::is_congested(std::size_t unsent_bytes) const {
  return unwritten_.body.size() > 0 || unsent_bytes >= write_bytes;
}

std::size_t Channel::properties_limit() const {
  return connection_->writer().frame_max() - amqp::frame_overhead - content_header_bytes;
}

void Channel::on_written(std::size_t bytes) {
  const bool was_congested = is_congested(connection_->unsent_bytes() + bytes);
  write_body();
  if (was_congested && !is_congested()) event_->notify();
}

bool Channel::is_blocked_on_memory() const {
  return is_blocked() && connection_->blocked_reason()->contains("memory");
}

void Channel::discard_deliveries() {
  discards_deliveries_ = true;
  if (deliveries_) deliveries_->reset();
  inbox_.messages.clear();
  inbox_.problem.clear();
}

void Channel::for_each_body(const std::function<void(Body&)>& visit) {
  for (Message& message : inbox_.messages)
    visit(message.body);
  visit(unwritten_.body);
}

// Returns false if the frame cannot be handled yet.
bool Channel::on_frame(const amqp::Frame& frame) {
  if (frame.type == amqp::FrameType::method) {
    Result<amqp::Method> method = amqp::decode_method(frame.payload);
    method ? on_method(*std::move(method)) : close(method.error().text);
    return true;
  }
  if (frame.type == amqp::FrameType::heartbeat || !deliveries_) return true;
  const Outcome<DeliveryReader::Step> step = deliveries_->add(frame);
  inbox_.problem = deliveries_->problem();
  if (!step) close(step.error());
  if (step == DeliveryReader::Step::complete) inbox_.messages.push_back(deliveries_->take());
  return step != DeliveryReader::Step::wait;
}

void Channel::begin_content(const auto& delivery) {
  if (!deliveries_ || discards_deliveries_) return;
  deliveries_->begin({delivery.delivery_tag, delivery.redelivered, std::string(delivery.exchange),
                      std::string(delivery.routing_key)});
}

void Channel::on_method(amqp::Method method) {
  const auto end_channel = [this](std::uint16_t code, std::string text) {
    if (!is_open_ || !inbox_.error.empty()) return;
    inbox_.error = std::move(text);
    inbox_.code = code;
  };
  const auto confirm = [this](const auto& answer, bool accepted) {
    // A returned message is confirmed too, although no queue has it, so ignore confirms after
    // errors.
    if (inbox_.error.empty())
      inbox_.confirms.push_back({answer.delivery_tag, answer.multiple, accepted});
  };
  if (const auto* delivery = std::get_if<amqp::BasicDeliver>(&method)) {
    begin_content(*delivery);
  } else if (const auto* got = std::get_if<amqp::BasicGetOk>(&method)) {
    begin_content(*got);
  } else if (const auto* ack = std::get_if<amqp::BasicAck>(&method)) {
    confirm(*ack, true);
  } else if (const auto* nack = std::get_if<amqp::BasicNack>(&method)) {
    confirm(*nack, false);
  } else if (std::holds_alternative<amqp::BasicReturn>(method)) {
    end_channel(312, "the queue no longer exists");
  } else if (std::holds_alternative<amqp::BasicCancel>(method)) {
    end_channel(404, "the queue was deleted, or its node is down");
  } else if (const auto* refusal = std::get_if<amqp::ChannelClose>(&method)) {
    end_channel(refusal->reply_code, refusal->reply_text);
    is_open_ = false;
    send(amqp::ChannelCloseOk{});
  } else {
    is_open_ |= std::holds_alternative<amqp::ChannelOpenOk>(method);
    inbox_.replies.push_back(std::move(method));
  }
}

}  // namespace warren::shovel
