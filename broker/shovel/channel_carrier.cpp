#include "broker/shovel/channel_carrier.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <functional>
#include <utility>

#include "broker/amqp_codec/native_frames.h"
#include "broker/amqp_codec/retry_frames.h"

namespace warren::shovel {

namespace {

using amqp_client::Connection;

constexpr std::uint32_t largest_frame = 8u << 20;
// Small body frames keep the read buffer of a consuming connection small.
constexpr std::uint32_t delivery_frame = 16u << 10;
// Shared connections are few, so they can afford larger reads.
constexpr std::uint32_t shared_delivery_frame = 128u << 10;
constexpr std::chrono::seconds opening_timeout{20}, closing_timeout{5};

Connection::Options connection_options(const ChannelCarrier::Options& options) {
  amqp::FieldTable capabilities;
  for (const char* one :
       {"publisher_confirms", "basic.nack", "consumer_cancel_notify", "connection.blocked",
        "authentication_failure_close", "warren.blocked_updates", amqp::selective_retry_capability})
    capabilities.add(one, true);
  if (options.wants_native_frames) capabilities.add(amqp::native_frames_capability, true);
  const amqp::FieldTable properties{
      {"product", "Warren"}, {"connection_name", options.name}, {"capabilities", capabilities}};
  const std::uint32_t read_frame = options.is_shared ? shared_delivery_frame : delivery_frame;
  // A link must notice within half a minute that its upstream is cut off.
  const bool is_watched = options.is_shared && options.side == Side::source;
  return {.handshake = {.client_properties = properties,
                        .frame_max = options.side == Side::source ? read_frame : largest_frame,
                        .heartbeat_timeout_s = static_cast<std::uint16_t>(is_watched ? 10 : 30),
                        .channel_max = options.channel_max},
          .max_incoming_frame_bytes = largest_frame,
          .initial_read_bytes = 2u << 10,
          .normal_read_bytes = read_frame + (4u << 10),
          .heartbeat_interval = std::chrono::seconds(is_watched ? 4 : 10),
          .max_silent_intervals = 6};
}

}  // namespace

ChannelCarrier::ChannelCarrier(const asio::any_io_executor& executor, const Options& options)
    : is_shared_(options.is_shared),
      assumed_channel_max_(options.channel_max),
      connection_(std::make_shared<Connection>(executor, connection_options(options))),
      deadline_(executor) {
  connection_->set_handlers(
      {.on_frame = [this](const amqp::Frame& frame) { on_frame(frame); },
       .on_read = [this] { on_read(); },
       .on_written =
           [this](std::size_t) {
             write_body();
             give_turn();
           },
       .on_closed = [this](const amqp_client::CloseReason& reason) { on_closed(reason); }});
}

void ChannelCarrier::open(const Uri& uri, const ConnectInProcess& connect_in_process) {
  if (!uri.host.empty())
    connection_->open(uri);
  else if (auto socket = connect_in_process(deadline_.get_executor()))
    connection_->open(uri, *std::move(socket));
  else
    return fail(socket.error().text);
  deadline_.expires_after(opening_timeout);
  deadline_.async_wait([weak = weak_from_this()](boost::system::error_code cancelled) {
    const auto self = weak.lock();
    if (!cancelled && self && self->connection_->state() == Connection::State::opening)
      self->fail(fmt::format("no answer in {} s", opening_timeout.count()));
  });
}

void ChannelCarrier::fail(const std::string& reason) {
  if (is_closed()) return;
  connection_->close();
  on_closed({reason, reason});
}

bool ChannelCarrier::is_closed() const {
  return connection_->state() == Connection::State::closed;
}

void ChannelCarrier::on_closed(const amqp_client::CloseReason& reason) {
  close_reason_ = reason;
  deadline_.cancel();
  unwritten_ = {};
  for (const Slot& slot : slots_)
    if (slot.member != nullptr) slot.member->on_closed(close_reason_);
}

std::uint16_t ChannelCarrier::channel_max() const {
  return connection_->channel_max().value_or(assumed_channel_max_);
}

bool ChannelCarrier::has_room_for_channel() const {
  if (connection_->state() > Connection::State::open) return false;
  if (slots_.size() < channel_max()) return true;
  return std::any_of(slots_.begin(), slots_.begin() + channel_max(), std::mem_fn(&Slot::is_free));
}

ChannelNumber ChannelCarrier::attach(Member& member) {
  auto slot = std::ranges::find_if(slots_, &Slot::is_free);
  if (slot == slots_.end()) slot = slots_.emplace(slot);
  slot->member = &member;
  ++members_;
  return ChannelNumber(static_cast<std::uint16_t>(slot - slots_.begin() + 1));
}

void ChannelCarrier::detach(ChannelNumber number, Phase phase) {
  slot_of(number).member = nullptr;
  slot_of(number).awaits_close_ok = phase != Phase::closed;
  --members_;
  if (is_closed()) return;
  if (!is_shared_ || (members_ == 0 && connection_->state() == Connection::State::opening))
    return fail("closed");
  if (members_ == 0) return close_when_answered();
  if (phase == Phase::open) send(number, amqp::ChannelClose{200, "done"});
  connection_->flush();
}

// The timer keeps this alive, so that the broker sees an orderly close.
void ChannelCarrier::close_when_answered() {
  unwritten_ = {};
  connection_->begin_close();
  deadline_.expires_after(closing_timeout);
  deadline_.async_wait(
      [self = shared_from_this()](boost::system::error_code) { self->fail("closed"); });
}

void ChannelCarrier::on_frame(const amqp::Frame& frame) {
  if (frame.channel.value > slots_.size()) return;
  Slot& slot = slot_of(frame.channel);
  if (slot.member != nullptr) {
    if (!slot.member->on_frame(frame)) connection_->pause();
    return;
  }
  if (frame.type != amqp::FrameType::method || members_ == 0) return;
  const std::uint32_t method = amqp::peek_method(frame.payload).key();
  // If both sides close at once, each answers the other.
  if (method == amqp::ChannelClose::info.key()) send(frame.channel, amqp::ChannelCloseOk{});
  if (method == amqp::ChannelCloseOk::info.key()) slot.awaits_close_ok = false;
}

// On a shared connection, a read wakes only the channels that it has frames for.
void ChannelCarrier::on_read() {
  const bool is_open = connection_->state() == Connection::State::open;
  if (is_shared_ && is_open == was_open_ && connection_->blocked_reason() == was_blocked_) return;
  was_open_ = is_open;
  was_blocked_ = connection_->blocked_reason();
  for (const Slot& slot : slots_)
    if (slot.member != nullptr) slot.member->on_change();
}

void ChannelCarrier::send(ChannelNumber number, const amqp::Method& method) {
  if (unwritten_body(number) != nullptr) return unwritten_.methods.push_back(method);
  connection_->send(number, method);
}

void ChannelCarrier::publish(ChannelNumber number, const Message& message, bool mandatory,
                             bool with_native) {
  CHECK(!is_congested(), "a publish on a congested channel");
  amqp::FrameWriter& writer = connection_->writer();
  writer.method(number, amqp::BasicPublish{0, message.exchange, message.routing_key, mandatory});
  if (with_native) amqp::write_native_frames(writer, number, message.native);
  if (message.retry_token && !message.retry_token->empty() && connection_->has_retry_frames())
    amqp::write_retry_frames(writer, number, *message.retry_token);
  const Body& body = message.body;
  writer.content_header(number, message.properties, body.size());
  if (body.size() == body.bytes_in_memory() && body.size() <= TransferEnd::write_bytes)
    return writer.body(number, body.bytes());
  unwritten_.channel = number;
  unwritten_.body = body;
  write_body();
}

// A body that cannot be read ends the connection, because no frame can abort a message.
void ChannelCarrier::write_body() {
  auto& [channel, body, offset, methods] = unwritten_;
  if (body.size() == 0) return;
  const std::size_t limit = TransferEnd::piece_bytes(body);
  while (offset < body.size() && connection_->unsent_bytes() < limit) {
    const auto piece = body.read(offset, std::min<std::uint64_t>(limit, body.size() - offset));
    if (!piece) return fail(piece.error());
    connection_->writer().body(channel, *piece);
    offset += piece->size();
  }
  if (offset < body.size()) return;
  const Unwritten written = std::exchange(unwritten_, {});
  for (const amqp::Method& method : written.methods)
    send(written.channel, method);
}

Body* ChannelCarrier::unwritten_body(ChannelNumber number) {
  return unwritten_.body.size() > 0 && unwritten_.channel == number ? &unwritten_.body : nullptr;
}

bool ChannelCarrier::is_congested() const {
  return unwritten_.body.size() > 0 || connection_->unsent_bytes() >= TransferEnd::write_bytes;
}

void ChannelCarrier::await_room(ChannelNumber number) {
  if (!std::exchange(slot_of(number).awaits_room, true)) turns_.push_back(number);
}

// Wakes one channel, and the next after it has run, if it has left room. Waking all of them would
// cost a wake-up of each for every write.
void ChannelCarrier::give_turn() {
  if (turns_.empty() || is_congested() || is_closed()) return;
  Slot& slot = slot_of(turns_.front());
  turns_.pop_front();
  slot.awaits_room = false;
  if (slot.member != nullptr) slot.member->on_change();
  if (turns_.empty()) return;
  asio::post(deadline_.get_executor(), [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->give_turn();
  });
}

}  // namespace warren::shovel
