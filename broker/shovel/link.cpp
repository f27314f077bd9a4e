#include "broker/shovel/link.h"

#include <algorithm>
#include <array>
#include <boost/asio/connect.hpp>
#include <cstring>

namespace warren::shovel {

namespace {

using asio::ip::tcp;
using boost::system::error_code;

constexpr ChannelNumber of_connection{0};
constexpr std::uint32_t largest_frame = 128u << 10;
constexpr std::uint32_t read_octets = 2 * largest_frame;  // no broker splits a header frame
constexpr std::size_t inbox_octets = 8u << 20;
constexpr std::uint16_t heartbeat_s = 30;
constexpr std::chrono::seconds beat_every{10};
constexpr int silent_beats_limit = 6;
constexpr std::chrono::seconds reply_within{60};

amqp::ConnectionStartOk login_of(const Account& account, const std::string& name) {
  amqp::FieldTable capabilities;
  for (const char* one : {"publisher_confirms", "basic.nack", "consumer_cancel_notify",
                          "connection.blocked", "authentication_failure_close"})
    capabilities.add(one, true);
  const Account who = account.user.empty() ? Account{"guest", "guest"} : account;
  return {{{"product", "Warren"}, {"connection_name", name}, {"capabilities", capabilities}},
          "PLAIN",
          {'\0' + who.user + '\0' + who.password},
          "en_US"};
}

}  // namespace

Link::Link(std::shared_ptr<Bell> bell)
    : bell_(std::move(bell)),
      socket_(bell_->executor()),
      heartbeat_(bell_->executor()),
      writer_(output_, largest_frame) {
  input_.buffer.resize(read_octets);
}

asio::awaitable<Outcome<>> Link::open(Uri uri, std::string name) {
  connect(uri);
  Outcome<> opened = co_await log_in(uri, std::move(name));
  if (opened) opened = co_await renew();
  if (opened) co_return opened;
  close(opened.error());
  co_return fault("{}: {}", uri.shown(), opened.error());
}

void Link::connect(const Uri& uri) {
  const auto connected = [self = shared_from_this()](error_code error, const tcp::endpoint&) {
    if (!error) self->socket_.set_option(tcp::no_delay(true), error);
    if (error || !self->is_connected()) return self->close(error.message());
    self->output_.append(amqp::protocol_header);
    self->flush();
    self->read();
  };
  const auto resolver = std::make_shared<tcp::resolver>(bell_->executor());
  resolver->async_resolve(uri.host, fmt::to_string(uri.port != 0 ? uri.port : amqp_port),
                          [self = shared_from_this(), resolver, connected](
                              error_code error, const tcp::resolver::results_type& found) {
                            if (error || !self->is_connected()) return self->close(error.message());
                            asio::async_connect(self->socket_, found, connected);
                          });
}

asio::awaitable<Outcome<>> Link::log_in(Uri uri, std::string name) {
  const auto start = co_await reply(amqp::ConnectionStart::info.key());
  if (!start) co_return std::unexpected(start.error());
  writer_.method(of_connection, login_of(uri.account, name));
  const auto tune = co_await reply(amqp::ConnectionTune::info.key());
  if (!tune) co_return std::unexpected(tune.error());
  const std::uint32_t offered = std::get<amqp::ConnectionTune>(*tune).frame_max;
  const std::uint32_t frame_max =
      offered == 0 ? largest_frame
                   : std::clamp<std::uint32_t>(offered, amqp::frame_max_minimum, largest_frame);
  writer_.set_frame_max(frame_max);
  writer_.method(of_connection, amqp::ConnectionTuneOk{1, frame_max, heartbeat_s});
  writer_.method(of_connection, amqp::ConnectionOpen{uri.vhost.value_or("/")});
  beat();
  const auto opened = co_await reply(amqp::ConnectionOpenOk::info.key());
  co_return without_value(opened);
}

asio::awaitable<Outcome<>> Link::renew() {
  if (!is_connected()) co_return std::unexpected(inbox_.fault);
  inbox_.fault.clear();
  inbox_.code = 0;
  if (has_channel_) {
    // A broker that closes the channel at the same moment answers all the same.
    send(amqp::ChannelClose{200, "done"});
    has_channel_ = false;
    while (!inbox_.messages.empty())
      take();
    const auto closed = co_await reply(amqp::ChannelCloseOk::info.key());
    if (!closed) co_return std::unexpected(closed.error());
  }
  while (!inbox_.messages.empty())
    take();
  inbox_.confirms.clear();
  inbox_.replies.clear();
  input_.content.reset();
  published_ = 0;
  const auto opened = co_await call<amqp::ChannelOpenOk>(amqp::ChannelOpen{});
  co_return without_value(opened);
}

asio::awaitable<void> Link::leave() {
  if (co_await renew()) {
    writer_.method(of_connection, amqp::ConnectionClose{200, "done"});
    (void)co_await reply(amqp::ConnectionCloseOk::info.key());
  }
  close("closed");
}

void Link::close(const std::string& reason) {
  if (is_connected()) inbox_.fault = reason;
  inbox_.code = 0;
  error_code ignored;
  socket_.close(ignored);
  heartbeat_.cancel();
  bell_->ring();
}

// Passes over the replies to what was sent without waiting.
asio::awaitable<Outcome<amqp::Method>> Link::reply(std::uint32_t wanted) {
  flush();
  for (const auto deadline = Clock::now() + reply_within; Clock::now() < deadline;) {
    while (!inbox_.replies.empty()) {
      amqp::Method method = std::move(inbox_.replies.front());
      inbox_.replies.pop_front();
      if (amqp::info_of(method).key() == wanted) co_return method;
    }
    if (!inbox_.fault.empty()) co_return std::unexpected(inbox_.fault);
    co_await bell_->wait(deadline);
  }
  close(fmt::format("no answer in {} s", reply_within.count()));
  co_return std::unexpected(inbox_.fault);
}

std::uint64_t Link::publish(const Message& message, bool mandatory) {
  writer_.method(channel, amqp::BasicPublish{0, message.exchange, message.routing_key, mandatory});
  writer_.content(channel, message.properties, message.body);
  return ++published_;
}

void Link::flush() {
  if (writing_ || output_.empty() || !is_connected()) return;
  std::array<amqp::OutputBuffer::Piece, 16> pieces;
  std::array<asio::const_buffer, pieces.size()> buffers;
  output_.gather(pieces);
  std::ranges::transform(pieces, buffers.begin(),
                         [](const auto& piece) { return asio::buffer(piece.data, piece.size); });
  writing_ = true;
  socket_.async_write_some(buffers, [self = shared_from_this()](error_code error, std::size_t n) {
    self->writing_ = false;
    if (error) return self->close(error.message());
    self->output_.consume(n);
    self->flush();
  });
}

Message Link::take() {
  Message message = std::move(inbox_.messages.front());
  inbox_.messages.pop_front();
  inbox_.octets -= message.body.size();
  if (input_.paused) read();
  return message;
}

void Link::read() {
  input_.paused = inbox_.octets > inbox_octets;
  if (input_.paused || !is_connected()) return;
  const auto arrived = [this, self = shared_from_this()](error_code error, std::size_t count) {
    if (error) return close(error == asio::error::eof ? "the broker hung up" : error.message());
    input_.silent_beats = 0;
    std::string_view unread(input_.buffer.data(), input_.filled + count);
    const amqp::FrameParser parser(read_octets);
    while (is_connected()) {
      const auto frame = parser.next(unread);
      if (!frame) return close("this is not AMQP 0-9-1: " + frame.error().text);
      if (!*frame) break;
      on_frame(**frame);
    }
    std::memmove(input_.buffer.data(), unread.data(), unread.size());
    input_.filled = unread.size();
    flush();
    bell_->ring();
    read();
  };
  socket_.async_read_some(asio::buffer(input_.buffer) + input_.filled, arrived);
}

void Link::on_frame(const amqp::Frame& frame) {
  if (frame.type == amqp::FrameType::method) {
    Result<amqp::Method> method = amqp::decode_method(frame.payload);
    return method ? on_method(*std::move(method)) : close(method.error().text);
  }
  // Content that nobody began is of a return, or of a channel that closes.
  if (frame.type == amqp::FrameType::heartbeat || input_.content.idle()) return;
  const Result<bool> whole = input_.content.add(frame);
  if (!whole) return close(whole.error().text);
  if (!*whole) return;
  amqp::PublishedMessage message = input_.content.take();
  if (!has_channel_) return;
  inbox_.octets += message.body.size();
  inbox_.messages.push_back({input_.tag, input_.redelivered, std::string(message.exchange),
                             std::string(message.routing_key), std::string(message.raw_properties),
                             std::move(message.body)});
}

void Link::begin_content(const auto& delivery) {
  input_.tag = delivery.delivery_tag;
  input_.redelivered = delivery.redelivered;
  input_.content.reset();
  input_.content.begin({0, delivery.exchange, delivery.routing_key});
}

void Link::on_method(amqp::Method method) {
  const auto end_channel = [this](std::uint16_t code, std::string text) {
    if (!has_channel_ || !inbox_.fault.empty()) return;
    inbox_.fault = std::move(text);
    inbox_.code = code;
  };
  const auto confirm = [this](const auto& answer, bool taken) {
    // The confirm that follows a return says nothing of a queue.
    if (inbox_.fault.empty())
      inbox_.confirms.push_back({answer.delivery_tag, answer.multiple, taken});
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
    end_channel(312, "the queue is gone");
  } else if (std::holds_alternative<amqp::BasicCancel>(method)) {
    end_channel(404, "the queue was deleted, or lost its node");
  } else if (const auto* refusal = std::get_if<amqp::ChannelClose>(&method)) {
    end_channel(refusal->reply_code, refusal->reply_text);
    has_channel_ = false;
    send(amqp::ChannelCloseOk{});
  } else if (const auto* end = std::get_if<amqp::ConnectionClose>(&method)) {
    writer_.method(of_connection, amqp::ConnectionCloseOk{});
    flush();
    close(end->reply_text.empty() ? "closed by the broker" : end->reply_text);
  } else if (std::holds_alternative<amqp::ConnectionBlocked>(method)) {
    inbox_.blocked = true;
  } else if (std::holds_alternative<amqp::ConnectionUnblocked>(method)) {
    inbox_.blocked = false;
  } else {
    has_channel_ |= std::holds_alternative<amqp::ChannelOpenOk>(method);
    inbox_.replies.push_back(std::move(method));
  }
}

void Link::beat() {
  if (!is_connected()) return;
  heartbeat_.expires_after(beat_every);
  heartbeat_.async_wait([this, self = shared_from_this()](error_code cancelled) {
    if (cancelled) return;
    if (!input_.paused && ++input_.silent_beats > silent_beats_limit)
      return close("the broker sends no heartbeats");
    writer_.heartbeat();
    flush();
    beat();
  });
}

}  // namespace warren::shovel
