#include "broker/shovel/channel.h"

#include "broker/amqp_codec/retry_frames.h"

namespace warren::shovel {

namespace {

constexpr std::size_t content_header_bytes = 12;  // before the properties

bool belongs_to_delivery(const amqp::Frame& frame) {
  if (frame.type != amqp::FrameType::method) return true;
  const std::uint32_t method = amqp::peek_method(frame.payload).key();
  return method == amqp::BasicDeliver::info.key() || method == amqp::BasicGetOk::info.key();
}

}  // namespace

Channel::Channel(std::shared_ptr<AsyncEvent> event, std::shared_ptr<Allowance> allowance,
                 const std::string& name, bool wants_native_frames)
    : TransferEnd(std::move(event)),
      carrier_(std::make_shared<ChannelCarrier>(
          event_->executor(),
          ChannelCarrier::Options{.name = name,
                                  .side = allowance ? Side::source : Side::destination,
                                  .wants_native_frames = wants_native_frames})),
      number_(carrier_->attach(*this)),
      is_attached_(true) {
  if (allowance) deliveries_.emplace(std::move(allowance));
}

Channel::Channel(std::shared_ptr<AsyncEvent> event, std::shared_ptr<Allowance> allowance,
                 std::string name, std::shared_ptr<ConnectionPool> pool, Side side)
    : TransferEnd(std::move(event)),
      sharing_(Sharing{std::move(pool), std::move(name), side, allowance}) {
  if (!allowance) return;
  deliveries_.emplace(allowance);
  spool_.emplace(std::move(allowance));
}

void Channel::prepare(Uri& uri) {
  if (uri.account.user.empty()) uri.account = {"guest", "guest"};
  is_in_process_ = uri.host.empty();
}

// A connection's channel_max is known only once it is open, so it may have too many members then.
asio::awaitable<void> Channel::connect(Uri uri, ConnectInProcess connect_in_process) {
  if (!sharing_) co_return co_await TransferEnd::connect(std::move(uri), connect_in_process);
  while (is_connected() && !is_attached_) {
    carrier_ =
        sharing_->pool->carrier_for(uri, sharing_->name, sharing_->side, sharing_->is_private);
    if (carrier_->is_closed()) co_return close(carrier_->close_reason().summary);
    number_ = carrier_->attach(*this);
    is_attached_ = true;
    while (is_connected() && connection().state() == amqp_client::Connection::State::opening)
      co_await event_->wait(Clock::time_point::max());
    if (number_.value > carrier_->channel_max()) release();
  }
  if (is_attached_ && sharing_->allowance) sharing_->allowance->share_buffers(carrier_->backlogs());
}

void Channel::release() {
  if (std::exchange(is_attached_, false))
    carrier_->detach(number_, std::exchange(phase_, Phase::closed));
}

asio::awaitable<Outcome<>> Channel::close_channel() {
  if (!is_connected()) co_return std::unexpected(inbox_.error);
  inbox_.error.clear();
  inbox_.code = 0;
  const bool was_open = phase_ == Phase::open;
  // The broker sends close-ok even if it is closing the channel at the same moment.
  send(amqp::ChannelClose{200, "done"});
  if (was_open) phase_ = Phase::closing;
  discard_deliveries();
  resume();
  if (!was_open) co_return Outcome<>();
  co_return without_value(co_await reply(amqp::ChannelCloseOk::info.key()));
}

asio::awaitable<Outcome<>> Channel::reopen() {
  if (is_connected() && deliveries_ && has_native_frames()) deliveries_->accept_native_frames();
  if (Outcome<> closed = co_await close_channel(); !closed) co_return closed;
  if (!is_connected()) co_return std::unexpected(inbox_.error);
  inbox_.confirms.clear();
  inbox_.replies.clear();
  arriving_token_.reset();
  discards_deliveries_ = false;
  published_ = 0;
  phase_ = Phase::open;
  const auto opened = co_await call<amqp::ChannelOpenOk>(amqp::ChannelOpen{});
  co_return without_value(opened);
}

// A blocked connection would not answer.
asio::awaitable<void> Channel::disconnect() {
  if (!sharing_) co_return co_await TransferEnd::disconnect();
  if (!is_blocked()) (void)co_await close_channel();
  close("closed");
}

void Channel::flush() {
  if (is_attached_) connection().flush();
}

void Channel::begin_subscribe(const Subscription& subscription) {
  send(amqp::BasicQos{0, subscription.prefetch});
  send(amqp::BasicConsume{.queue = subscription.queue,
                          .consumer_tag = subscription.consumer_tag,
                          .arguments = subscription.arguments});
}

asio::awaitable<Outcome<>> Channel::subscribe(Subscription subscription) {
  if (inbox_.error.empty()) begin_subscribe(subscription);
  const auto started = co_await receive<amqp::BasicConsumeOk>();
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

// When a channel closes, RabbitMQ loses the acknowledgements beyond the 32 that a quorum queue may
// have in progress. Those of a transaction count as one.
void Channel::acknowledge_all(const std::vector<std::uint64_t>& tags) {
  if (has_native_frames() || tags.empty()) return TransferEnd::acknowledge_all(tags);
  send(amqp::TxSelect{});
  TransferEnd::acknowledge_all(tags);
  send(amqp::TxCommit{});
}

asio::awaitable<Outcome<>> Channel::select_confirms() {
  const auto selected = co_await call<amqp::ConfirmSelectOk>(amqp::ConfirmSelect{});
  co_return without_value(selected);
}

// Skips the replies to methods that were sent with send(). During an alarm, another channel's
// publish can block a shared connection, and a new channel would get no answer either.
asio::awaitable<Outcome<amqp::Method>> Channel::reply(std::uint32_t wanted) {
  flush();
  for (auto deadline = Clock::now() + reply_timeout; Clock::now() < deadline;) {
    while (!inbox_.replies.empty()) {
      amqp::Method method = std::move(inbox_.replies.front());
      inbox_.replies.pop_front();
      if (amqp::info_of(method).key() == wanted) co_return method;
    }
    if (!inbox_.error.empty()) co_return std::unexpected(inbox_.error);
    const bool waits_for_alarm = sharing_ && is_blocked();
    co_await event_->wait(deadline);
    if (waits_for_alarm) deadline = Clock::now() + reply_timeout;
  }
  time_out();
  co_return std::unexpected(inbox_.error);
}

void Channel::send(const amqp::Method& method) {
  if (phase_ != Phase::open) return;
  if (!std::holds_alternative<amqp::BasicAck>(method))
    unanswered_method_ = amqp::info_of(method).key();
  carrier_->send(number_, method);
}

std::uint64_t Channel::publish(const Message& message, bool mandatory) {
  // The broker would close the connection, and with it the other channels.
  if (sharing_ && message.properties.size() > properties_limit())
    end_channel(311, fmt::format("the properties of a message have {} bytes, but only {} fit into "
                                 "a frame: raise frame_max, or remove the message at the source",
                                 message.properties.size(), properties_limit()));
  else if (phase_ == Phase::open)
    carrier_->publish(number_, message, mandatory, has_native_frames());
  return ++published_;
}

bool Channel::is_congested() const {
  if (!is_attached_ || !carrier_->is_congested()) return false;
  carrier_->await_room(number_);
  return true;
}

const amqp::FieldTable& Channel::server_properties() const {
  return carrier_->connection().server_properties();
}

std::size_t Channel::properties_limit() const {
  return carrier_->connection().writer().frame_max() - amqp::frame_overhead - content_header_bytes;
}

bool Channel::has_native_frames() const {
  return is_in_process_ || carrier_->connection().has_native_frames();
}

std::uint16_t Channel::connection_close_code() const {
  return carrier_ ? carrier_->close_reason().code : std::uint16_t{0};
}

bool Channel::may_have_closed_connection() const {
  return unanswered_method_ != 0 && carrier_->close_reason().method == unanswered_method_;
}

bool Channel::is_blocked() const {
  return carrier_ && carrier_->connection().blocked_reason();
}

bool Channel::is_blocked_on_memory() const {
  return is_blocked() && carrier_->connection().blocked_reason()->contains("memory");
}

bool Channel::is_paused() {
  return sharing_ ? spool_ && !spool_->empty() : TransferEnd::is_paused();
}

bool Channel::resume() {
  if (!sharing_) return TransferEnd::resume();
  bool has_taken = false;
  while (is_paused() && is_connected()) {
    const Outcome<amqp::Frame> frame = spool_->front();
    if (!frame) close(frame.error());
    if (!frame || !take_frame(*frame)) break;
    spool_->pop();
    has_taken = true;
  }
  return has_taken;
}

void Channel::discard_deliveries() {
  discards_deliveries_ = true;
  if (deliveries_) deliveries_->reset();
  if (spool_) spool_->clear();
  inbox_.messages.clear();
  inbox_.problem.clear();
}

void Channel::for_each_body(const std::function<void(Body&)>& visit) {
  for (Message& message : inbox_.messages)
    visit(message.body);
  if (Body* body = is_attached_ ? carrier_->unwritten_body(number_) : nullptr) visit(*body);
}

// Replies and errors overtake the deliveries that are spooled.
bool Channel::on_frame(const amqp::Frame& frame) {
  if (!sharing_) return take_frame(frame);
  if (frame.type == amqp::FrameType::method) event_->notify();
  const bool waits_in_line = is_paused() && belongs_to_delivery(frame);
  const std::size_t before = inbox_.messages.size();
  if (waits_in_line || !take_frame(frame))
    if (const Outcome<> spooled = spool_->push(frame); !spooled) close(spooled.error());
  if (inbox_.messages.size() != before || is_paused()) event_->notify();
  return true;
}

// Returns false if the frame cannot be handled yet.
bool Channel::take_frame(const amqp::Frame& frame) {
  if (frame.type == amqp::FrameType::method) {
    Result<amqp::Method> method = amqp::decode_method(frame.payload);
    method ? on_method(*std::move(method)) : close(method.error().text);
    return true;
  }
  if (frame.type == amqp::FrameType::heartbeat) return true;
  if (!deliveries_) {
    if (const auto piece = amqp::retry_piece_of(frame)) {
      if (!arriving_token_) arriving_token_.emplace();
      if (arriving_token_->append(*piece).size() > amqp::retry_token_limit)
        close("the broker sent a retry token that is too large");
    }
    return true;
  }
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

void Channel::end_channel(std::uint16_t code, std::string text) {
  if (phase_ != Phase::open || !inbox_.error.empty()) return;
  inbox_.error = std::move(text);
  inbox_.code = code;
  event_->notify();
}

// The messages of one window usually have the same token, and then share it.
void Channel::on_nack(const amqp::BasicNack& nack) {
  std::optional<std::string> token = std::exchange(arriving_token_, std::nullopt);
  if (!inbox_.error.empty()) return;
  inbox_.confirms.push_back({nack.delivery_tag, nack.multiple, false});
  if (!token) return;
  if (!last_token_ || *last_token_ != *token)
    last_token_ = std::make_shared<const std::string>(*std::move(token));
  inbox_.confirms.back().retry_token = last_token_;
}

void Channel::on_method(amqp::Method method) {
  if (const auto* delivery = std::get_if<amqp::BasicDeliver>(&method)) {
    begin_content(*delivery);
  } else if (const auto* got = std::get_if<amqp::BasicGetOk>(&method)) {
    begin_content(*got);
  } else if (const auto* ack = std::get_if<amqp::BasicAck>(&method)) {
    // A returned message is confirmed too, although no queue has it, so ignore confirms after
    // errors.
    if (inbox_.error.empty()) inbox_.confirms.push_back({ack->delivery_tag, ack->multiple, true});
  } else if (const auto* nack = std::get_if<amqp::BasicNack>(&method)) {
    on_nack(*nack);
  } else if (std::holds_alternative<amqp::BasicReturn>(method)) {
    end_channel(312, "the queue no longer exists");
  } else if (std::holds_alternative<amqp::BasicCancel>(method)) {
    end_channel(404, "the queue was deleted, its node is down, or a permission was revoked");
  } else if (const auto* refusal = std::get_if<amqp::ChannelClose>(&method)) {
    end_channel(refusal->reply_code, refusal->reply_text);
    if (phase_ == Phase::open) phase_ = Phase::closed;
    unanswered_method_ = 0;
    carrier_->send(number_, amqp::ChannelCloseOk{});
  } else {
    if (std::holds_alternative<amqp::ChannelCloseOk>(method)) phase_ = Phase::closed;
    if (const auto* started = std::get_if<amqp::BasicConsumeOk>(&method))
      consumer_tag_ = started->consumer_tag;
    if (!std::holds_alternative<amqp::BasicQosOk>(method)) unanswered_method_ = 0;
    inbox_.replies.push_back(std::move(method));
  }
}

}  // namespace warren::shovel
