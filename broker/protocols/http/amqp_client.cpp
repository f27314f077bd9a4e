#include "broker/protocols/http/amqp_client.h"

#include <fmt/format.h>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <chrono>
#include <utility>
#include <variant>

#include "broker/amqp_codec/content.h"

namespace warren::http {

namespace {

namespace asio = boost::asio;

constexpr auto as_result = asio::as_tuple(asio::use_awaitable);
constexpr ChannelNumber channel{1};
constexpr std::uint32_t frame_max = 131072;
constexpr std::size_t read_octets = 16384;
// Longer than the broker takes for anything but a publisher that an alarm blocks.
constexpr std::chrono::seconds longest{30};

// "NOT_FOUND - no queue …" without its name.
Error error_of(std::uint16_t code, const std::string& text) {
  const std::size_t name = text.find(" - ");
  return {static_cast<ReplyCode>(code), name == std::string::npos ? text : text.substr(name + 3)};
}

std::unexpected<Error> unexpected_answer(const amqp::Method& method) {
  return fail(ReplyCode::internal_error,
              fmt::format("the broker answered {}", amqp::info_of(method).name));
}

// The octets of a message for as long as somebody looks at it.
struct Octets {
  std::string exchange, routing_key, properties;
  Bytes body;
};

queue::Delivery delivery_of(const amqp::PublishedMessage& message, bool redelivered) {
  auto kept = std::make_shared<const Octets>(
      Octets{std::string(message.exchange), std::string(message.routing_key),
             std::string(message.raw_properties), message.body});
  queue::Delivery delivery;
  delivery.redelivered = redelivered;
  delivery.content.exchange = kept->exchange;
  delivery.content.routing_key = kept->routing_key;
  delivery.content.properties = kept->properties;
  delivery.content.body = kept->body.view();
  delivery.content.owner = std::move(kept);
  return delivery;
}

}  // namespace

AmqpClient::AmqpClient(const asio::any_io_executor& executor, int descriptor)
    : socket_(std::make_shared<Socket>(executor, asio::local::stream_protocol(), descriptor)),
      deadline_(executor, longest),
      writer_(output_, frame_max),
      parser_(frame_max) {
  deadline_.async_wait([socket = std::weak_ptr(socket_)](boost::system::error_code cancelled) {
    boost::system::error_code ignored;
    if (const auto open = socket.lock(); open && !cancelled) open->close(ignored);
  });
}

asio::awaitable<AmqpClient::Opened> AmqpClient::open(Definitions& definitions,
                                                     std::string authorization, std::string vhost) {
  const auto catalog = definitions.catalog();
  if (catalog && !catalog->vhost_exists(vhost)) co_return Opened{nullptr, not_found()};
  const std::optional<int> socket = definitions.connect();
  if (!socket)
    co_return Opened{nullptr,
                     error_response(503, "service_unavailable", "this node serves no clients now")};
  std::unique_ptr<AmqpClient> client(new AmqpClient(co_await asio::this_coro::executor, *socket));
  auto who = auth::parse_basic(authorization).value_or(auth::Credentials());
  if (const auto in = co_await client->log_in(std::move(who), std::move(vhost)); !in)
    co_return Opened{nullptr, client_refusal(in.error())};
  co_return Opened{std::move(client), {}};
}

asio::awaitable<Result<void>> AmqpClient::flush() {
  const std::string octets = output_.to_string();
  output_.consume(octets.size());
  const auto [error, written] =
      co_await asio::async_write(*socket_, asio::buffer(octets), as_result);
  if (error) co_return fail(ReplyCode::internal_error, "the broker closed the connection");
  co_return Result<void>();
}

asio::awaitable<Result<amqp::Frame>> AmqpClient::receive_frame() {
  while (true) {
    std::string_view unread = std::string_view(input_).substr(taken_);
    const std::size_t before = unread.size();
    const auto frame = parser_.next(unread);
    taken_ += before - unread.size();
    if (!frame) co_return std::unexpected(frame.error());
    if (*frame) co_return **frame;
    input_.erase(0, std::exchange(taken_, 0));
    const std::size_t filled = input_.size();
    input_.resize(filled + read_octets);
    const auto [error, count] = co_await socket_->async_read_some(
        asio::buffer(input_.data() + filled, read_octets), as_result);
    input_.resize(filled + count);
    if (error)
      co_return fail(ReplyCode::internal_error,
                     "the broker did not answer; publishers wait while there is an alarm");
  }
}

asio::awaitable<Result<amqp::Method>> AmqpClient::receive() {
  while (true) {
    const Result<amqp::Frame> frame = co_await receive_frame();
    if (!frame) co_return std::unexpected(frame.error());
    if (frame->type != amqp::FrameType::method) continue;
    Result<amqp::Method> method = amqp::decode_method(frame->payload);
    if (!method) co_return method;
    if (const auto* blocked = std::get_if<amqp::ConnectionBlocked>(&*method)) {
      is_over_ = true;  // nothing is read of who publishes then
      co_return fail(ReplyCode::internal_error, "publishers wait: " + blocked->reason);
    }
    if (const auto* closed = std::get_if<amqp::ChannelClose>(&*method)) {
      writer_.method(channel, amqp::ChannelCloseOk());
      co_return std::unexpected(error_of(closed->reply_code, closed->reply_text));
    }
    if (const auto* closed = std::get_if<amqp::ConnectionClose>(&*method)) {
      writer_.method(ChannelNumber(0), amqp::ConnectionCloseOk());
      is_over_ = true;
      co_return std::unexpected(error_of(closed->reply_code, closed->reply_text));
    }
    co_return method;
  }
}

asio::awaitable<Result<amqp::Method>> AmqpClient::call(amqp::Method method) {
  if (!amqp::has_short_strings(method))
    co_return fail(ReplyCode::syntax_error, "names and keys have at most 255 octets");
  const bool of_connection = amqp::info_of(method).class_id == amqp::ConnectionOpen::info.class_id;
  amqp::encode(method, of_connection ? ChannelNumber(0) : channel, output_);
  if (const auto sent = co_await flush(); !sent) co_return std::unexpected(sent.error());
  co_return co_await receive();
}

asio::awaitable<Result<void>> AmqpClient::log_in(auth::Credentials who, std::string vhost) {
  output_.append(amqp::protocol_header);
  if (const auto sent = co_await flush(); !sent) co_return sent;
  if (const auto start = co_await receive(); !start) co_return std::unexpected(start.error());
  amqp::ConnectionStartOk login;
  login.client_properties.add(
      "capabilities",
      amqp::FieldTable{{"authentication_failure_close", true}, {"connection.blocked", true}});
  login.client_properties.add("product", "HTTP API");
  login.mechanism = "PLAIN";
  login.response.value = '\0' + who.user + '\0' + who.password;
  login.locale = "en_US";
  const auto tune = co_await call(login);
  if (!tune) co_return std::unexpected(tune.error());
  const auto* offered = std::get_if<amqp::ConnectionTune>(&*tune);
  if (offered == nullptr) co_return unexpected_answer(*tune);
  const std::uint32_t limit = offered->frame_max == 0 ? frame_max : offered->frame_max;
  writer_.set_frame_max(std::min(frame_max, limit));
  writer_.method(ChannelNumber(0),
                 amqp::ConnectionTuneOk{offered->channel_max, writer_.frame_max(), 0});
  if (const auto open = co_await call(amqp::ConnectionOpen{std::move(vhost), "", false}); !open)
    co_return std::unexpected(open.error());
  if (const auto open = co_await call(amqp::ChannelOpen()); !open)
    co_return std::unexpected(open.error());
  co_return Result<void>();
}

asio::awaitable<Result<bool>> AmqpClient::publish(std::string exchange, std::string routing_key,
                                                  amqp::BasicProperties properties,
                                                  std::string body) {
  if (const auto selected = co_await call(amqp::ConfirmSelect()); !selected)
    co_return std::unexpected(selected.error());
  const amqp::BasicPublish method{0, exchange, routing_key, true, false};
  if (!amqp::has_short_strings(method))
    co_return fail(ReplyCode::syntax_error, "names and keys have at most 255 octets");
  writer_.method(channel, method);
  writer_.content(channel, amqp::encode_properties(properties), Bytes(std::move(body)));
  if (const auto sent = co_await flush(); !sent) co_return std::unexpected(sent.error());
  for (bool routed = true;;) {
    const auto answer = co_await receive();
    if (!answer) co_return std::unexpected(answer.error());
    if (std::holds_alternative<amqp::BasicAck>(*answer)) co_return routed;
    if (!std::holds_alternative<amqp::BasicReturn>(*answer))
      co_return fail(ReplyCode::precondition_failed,
                     "Unable to publish message. Check queue limits, and its leader.");
    routed = false;
  }
}

asio::awaitable<Result<std::optional<AmqpClient::Got>>> AmqpClient::get(std::string queue) {
  const auto answer = co_await call(amqp::BasicGet{0, queue, false});
  if (!answer) co_return std::unexpected(answer.error());
  if (std::holds_alternative<amqp::BasicGetEmpty>(*answer)) co_return std::nullopt;
  const auto* got = std::get_if<amqp::BasicGetOk>(&*answer);
  if (got == nullptr) co_return unexpected_answer(*answer);
  Got result{{}, got->delivery_tag, got->message_count};
  const bool redelivered = got->redelivered;
  amqp::ContentAssembler content(amqp::body_size_limit);
  content.begin({0, got->exchange, got->routing_key, false, false});
  for (bool whole = false; !whole;) {
    const Result<amqp::Frame> frame = co_await receive_frame();
    if (!frame) co_return std::unexpected(frame.error());
    const Result<bool> added = content.add(*frame);
    if (!added) co_return std::unexpected(added.error());
    whole = *added;
  }
  result.message = delivery_of(content.take(), redelivered);
  co_return result;
}

void AmqpClient::settle(std::uint64_t delivery_tag, queue::SettleKind kind) {
  if (kind == queue::SettleKind::ack) {
    writer_.method(channel, amqp::BasicAck{delivery_tag, true});
  } else if (kind == queue::SettleKind::requeue_nack) {
    writer_.method(channel, amqp::BasicNack{delivery_tag, true, true});
  } else {
    for (std::uint64_t tag = 1; tag <= delivery_tag; ++tag)
      writer_.method(channel, amqp::BasicReject{tag, queue::goes_back(kind)});
  }
}

asio::awaitable<void> AmqpClient::close() {
  if (is_over_)
    co_await flush();
  else
    co_await call(amqp::ConnectionClose{200, "done", 0, 0});
}

Response client_refusal(const Error& error) {
  switch (error.code) {
    case ReplyCode::not_found:
      return error_response(404, "not_found", error.text);
    case ReplyCode::access_refused:
    case ReplyCode::not_allowed:
      return not_authorised("Access refused.");
    case ReplyCode::internal_error:
    case ReplyCode::connection_forced:
      return error_response(503, "service_unavailable", error.text);
    default:
      return bad_request(error.text);
  }
}

asio::awaitable<Response> act(Definitions& definitions, Request request, amqp::Method method,
                              Response done) {
  const auto opened =
      co_await AmqpClient::open(definitions, request.authorization, request.at("vhost"));
  if (!opened.client) co_return opened.error;
  const auto answer = co_await opened.client->call(std::move(method));
  co_await opened.client->close();
  co_return answer ? done : client_refusal(answer.error());
}

}  // namespace warren::http
