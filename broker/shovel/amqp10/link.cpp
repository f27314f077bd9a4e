#include "broker/shovel/amqp10/link.h"

#include <algorithm>

#include "broker/amqp10_codec/percent_encoding.h"

namespace warren::shovel {

namespace {

// A spooled body up to this size is converted exactly like one in memory.
constexpr std::uint64_t inspected_body_bytes = 1u << 20;

amqp_client::Amqp10Link::Options receiver_options(const Subscription& subscription,
                                                  const std::optional<std::string>& address) {
  amqp_client::Amqp10Link::Options options{
      .role = amqp10::Role::receiver,
      .address = address.value_or("/queues/" + amqp10::percent_encode(subscription.queue)),
      .drains = !address};
  if (const auto priority = subscription.arguments.as_integer("x-priority")) {
    amqp10::Writer writer(options.properties);
    const auto map = writer.begin_map();
    writer.symbol("rabbitmq:priority").i32(static_cast<std::int32_t>(*priority)).end(map);
  } else if (subscription.arguments.contains("x-warren-stream-probe")) {
    amqp10::Writer writer(options.properties);
    const auto map = writer.begin_map();
    writer.symbol("warren:stream-probe").boolean(true).end(map);
  }
  if (const amqp::FieldValue* start = subscription.arguments.find("x-stream-offset")) {
    constexpr std::string_view filter = "rabbitmq:stream-offset-spec";
    amqp10::Writer writer(options.filter);
    const auto map = writer.begin_map();
    writer.symbol(filter).descriptor(filter);
    if (const auto* time = start->get_if<amqp::Timestamp>())
      writer.timestamp(static_cast<std::int64_t>(time->seconds * 1000));
    else if (const auto offset = start->as_integer())
      writer.i64(*offset);
    else
      writer.string(amqp::to_string(*start));
    writer.end(map);
  }
  return options;
}

// Warren then accepts a message for a queue only once that queue has it.
std::string sender_properties() {
  std::string properties;
  amqp10::Writer writer(properties);
  const auto map = writer.begin_map();
  writer.symbol("warren:forwards").boolean(true).end(map);
  return properties;
}

}  // namespace

Link::Link(std::shared_ptr<AsyncEvent> event, std::shared_ptr<Allowance> allowance,
           const std::string& name, const std::optional<std::string>& address,
           bool attaches_on_subscribe)
    : TransferEnd(std::move(event)), name_(name), address_(address) {
  using amqp_client::Amqp10Connection;
  constexpr std::uint32_t frame_bytes = 16u << 10;  // keeps the read buffer small
  if (allowance) deliveries_.emplace(std::move(allowance));
  const Amqp10Connection::Options options{
      .handshake = {.product = "Warren", .name = name, .max_frame_size = frame_bytes},
      .link = {.role = deliveries_ ? amqp10::Role::receiver : amqp10::Role::sender,
               .address = address.value_or(""),
               .properties = deliveries_ ? std::string() : sender_properties(),
               .is_absent = !address || attaches_on_subscribe},
      .read_sizes = {2u << 10, frame_bytes + (4u << 10)}};
  const auto on_settled = [this](const amqp_client::Settlement& range) {
    inbox_.confirms.push_back({range.last, range.first < range.last, range.accepted, range.first});
  };
  const Amqp10Connection::Handlers handlers{
      .link = {.on_part = std::bind_front(&Link::on_part, this), .on_settled = on_settled},
      .on_read = [this] { continue_writing(); },
      .on_written = [this](std::size_t) { continue_writing(); },
      .on_closed = [this](const amqp_client::CloseReason& reason) { close(reason.summary); }};
  connection_ = std::make_shared<Amqp10Connection>(event_->executor(), options, handlers);
}

asio::awaitable<Outcome<>> Link::status() {
  if (!is_connected()) co_return std::unexpected(inbox_.error);
  co_return Outcome<>();
}

asio::awaitable<Outcome<>> Link::wait_until(std::function<bool()> is_done) {
  connection_->flush();
  const auto deadline = Clock::now() + reply_timeout;
  while (is_connected() && !is_done() && Clock::now() < deadline)
    co_await event_->wait(deadline);
  if (is_connected() && !is_done()) time_out();
  co_return co_await status();
}

asio::awaitable<Outcome<>> Link::reopen() {
  return address_ ? status() : detach();
}

asio::awaitable<Outcome<>> Link::detach() {
  if (!is_connected()) co_return co_await status();
  discard_deliveries();
  connection_->link().detach();
  resume();
  co_return co_await wait_until([this] { return !connection_->link().is_detaching(); });
}

void Link::flush() {
  if (!is_congested()) connection_->link().answer_drain();
  connection_->flush();
}

void Link::for_each_body(const std::function<void(Body&)>& visit) {
  for (Message& message : inbox_.messages)
    visit(message.body);
  visit(body_);
}

asio::awaitable<Outcome<>> Link::subscribe(Subscription subscription) {
  // Arguments become the filters of a new link, and a consumer tag its name.
  const bool attaches = !address_ || !subscription.arguments.empty() ||
                        !subscription.consumer_tag.empty() || !connection_->link().is_attached();
  if (address_ && attaches)
    if (Outcome<> detached = co_await detach(); !detached) co_return detached;
  if (attaches && is_connected()) {
    demand_ = {};
    const std::string& name = subscription.consumer_tag.empty() ? name_ : subscription.consumer_tag;
    if (!connection_->link().attach_receiver(receiver_options(subscription, address_), name))
      close("the address does not fit the broker's frames");
    const auto attached = co_await wait_until([this] { return connection_->link().is_attached(); });
    if (!attached) co_return fault("{}{}", attach_failure, attached.error());
  }
  discards_deliveries_ = false;
  demand_.remaining = subscription.limit;
  allow_more(subscription.prefetch);
  co_return co_await status();
}

void Link::allow_more(std::uint64_t count) {
  count = std::min(count, demand_.remaining);
  demand_.remaining -= count;
  demand_.allowed += count;
  demand_.changed = Clock::now();
  connection_->link().allow(demand_.allowed);
}

bool Link::cancel() {
  demand_.remaining = 0;
  return false;
}

void Link::acknowledge_through(const Message& last, std::uint64_t count) {
  connection_->link().accept(static_cast<std::uint32_t>(last.tag), true);
  allow_more(count);
}

void Link::acknowledge(std::uint64_t tag) {
  connection_->link().accept(static_cast<std::uint32_t>(tag), false);
}

void Link::discard_deliveries() {
  discards_deliveries_ = true;
  if (deliveries_) deliveries_->reset();
  inbox_.messages.clear();
  inbox_.problem.clear();
}

// A queue without a leader neither delivers nor gives up the credit.
bool Link::is_drained() {
  if (is_paused()) demand_.changed = Clock::now();
  if (connection_->link().credit() > 0 && Clock::now() > demand_.changed + reply_timeout)
    time_out();
  return connection_->link().is_drained();
}

bool Link::on_part(const amqp_client::DeliveryPart& part) {
  if (!address_) demand_.changed = Clock::now();
  if (discards_deliveries_ || part.is_aborted) {
    deliveries_->reset();
    return true;
  }
  const bool is_added = deliveries_->add(part);
  inbox_.problem = deliveries_->problem();
  if (is_added && part.is_last) inbox_.messages.push_back(deliveries_->take());
  return is_added;
}

bool Link::is_congested() const {
  return encoder_.remaining() > 0 || connection_->unsent_bytes() >= write_bytes ||
         !connection_->link().can_send();
}

std::uint64_t Link::publish(const Message& message, bool) {
  CHECK(!is_congested(), "a publish on a congested link");
  encoder_.begin({.properties = message.properties,
                  .native = message.native,
                  .body = message.body.memory(),
                  .body_bytes = message.body.size(),
                  .annotate_route = false});
  if (encoder_.wanted_body_start() > 0) {
    const auto start = message.body.read(0, std::min(message.body.size(), inspected_body_bytes));
    if (!start) {
      close(start.error());
      return ++published_;
    }
    encoder_.set_body_start(start->view());
  }
  if (const std::uint64_t limit = connection_->link().max_message_size();
      limit > 0 && encoder_.remaining() > limit) {
    close(fmt::format("a message of {} bytes exceeds the link's max-message-size of {}",
                      encoder_.remaining(), limit));
  } else {
    body_ = message.body;
    body_offset_ = 0;
    write_message();
  }
  return ++published_;
}

void Link::continue_writing() {
  write_message();
  connection_->flush();
  event_->notify();
}

void Link::write_message() {
  amqp_client::Amqp10Link& link = connection_->link();
  const std::size_t limit = piece_bytes(body_);
  while (encoder_.remaining() > 0 && link.can_send() && connection_->unsent_bytes() < limit) {
    const auto piece =
        body_.read(body_offset_, std::min<std::uint64_t>(limit, body_.size() - body_offset_));
    if (!piece) return close(piece.error());
    const std::size_t ready = encoder_.writable(piece->size());
    const std::size_t fitting = link.begin_frame(ready, ready < encoder_.remaining());
    body_offset_ += encoder_.write(link.out(), fitting, *piece);
  }
  if (encoder_.remaining() == 0) body_ = Body();
}

}  // namespace warren::shovel
