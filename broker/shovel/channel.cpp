#include "broker/shovel/channel.h"

#include <algorithm>

namespace warren::shovel {

namespace {

using amqp_client::Connection;
using amqp_client::data_channel;

constexpr std::uint32_t largest_frame = 8u << 20;
// Small body frames keep the read buffer of a consuming connection small.
constexpr std::uint32_t delivery_frame = 16u << 10;
constexpr std::size_t write_bytes = 32u << 10;
// A body of this size is in a file only when memory is scarce. Small frames then keep the buffers
// at both ends of the connection small.
constexpr std::size_t small_body_bytes = 4u << 20, scarce_write_bytes = 8000;
constexpr std::size_t content_header_bytes = 12;  // before the properties
constexpr std::chrono::seconds reply_timeout{60};

Connection::Options connection_options(const std::string& name, bool consumes) {
  amqp::FieldTable capabilities;
  for (const char* one :
       {"publisher_confirms", "basic.nack", "consumer_cancel_notify", "connection.blocked",
        "authentication_failure_close", "warren.blocked_updates"})
    capabilities.add(one, true);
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

std::string timeout_text() {
  return fmt::format("no answer in {} s", reply_timeout.count());
}

}  // namespace

Channel::Channel(std::shared_ptr<AsyncEvent> event, std::shared_ptr<Allowance> allowance,
                 const std::string& name)
    : event_(std::move(event)),
      connection_(std::make_shared<Connection>(event_->executor(),
                                               connection_options(name, allowance != nullptr))) {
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

asio::awaitable<Outcome<>> Channel::open(Uri uri, ConnectInProcess connect_in_process) {
  if (uri.account.user.empty()) uri.account = {"guest", "guest"};
  if (!uri.host.empty())
    connection_->open(uri);
  else if (auto socket = connect_in_process(event_->executor()))
    connection_->open(uri, *std::move(socket));
  else
    close(socket.error().text);
  co_await wait_while(Connection::State::opening);
  const Outcome<> opened = co_await reopen();
  if (opened) co_return opened;
  close(opened.error());
  co_return fault("{}: {}", uri.redacted(), opened.error());
}

asio::awaitable<void> Channel::wait_while(Connection::State state) {
  const auto deadline = Clock::now() + reply_timeout;
  while (connection_->state() == state && Clock::now() < deadline)
    co_await event_->wait(deadline);
  if (connection_->state() == state) close(timeout_text());
}

asio::awaitable<Outcome<>> Channel::reopen() {
  if (!is_connected()) co_return std::unexpected(inbox_.error);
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

asio::awaitable<void> Channel::disconnect() {
  if (co_await reopen() && is_connected()) {
    connection_->begin_close();
    co_await wait_while(Connection::State::closing);
  }
  close("closed");
}

void Channel::close(const std::string& reason) {
  if (is_connected()) inbox_.error = reason;
  inbox_.code = 0;
  connection_->close();
  event_->notify();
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
  close(timeout_text());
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
  connection_->writer().content_header(data_channel, message.properties, message.body.size());
  unwritten_.body = message.body;
  write_body();
  return ++published_;
}

void Channel::write_body() {
  auto& [body, offset, methods] = unwritten_;
  const bool is_scarce = body.bytes_in_memory() == 0 && body.size() < small_body_bytes;
  const std::size_t limit = is_scarce ? scarce_write_bytes : write_bytes;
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
