#include "broker/amqp_client/blocking_channel.h"

#include <fmt/format.h>

namespace warren::amqp_client {

namespace {

void run_one(boost::asio::io_context& io) {
  if (io.stopped()) io.restart();
  io.run_one();
}

}  // namespace

std::expected<void, std::string> open_blocking(boost::asio::io_context& io,
                                               BasicConnection& connection, const Uri& uri) {
  // Resolving asynchronously would start a thread. A process with a second thread pays for atomic
  // reference counts and for locking in malloc, on every message.
  boost::system::error_code error;
  const Connection::Endpoints endpoints =
      boost::asio::ip::tcp::resolver(io).resolve(uri.host, fmt::to_string(uri.port), error);
  if (error) return std::unexpected(error.message());
  connection.open(uri, endpoints, tls::ComputeOn::executor);
  while (connection.state() == Connection::State::opening)
    run_one(io);
  return {};
}

BlockingChannel::BlockingChannel(boost::asio::io_context& io, Connection::Options options)
    : io_(io), connection_(std::make_shared<Connection>(io.get_executor(), std::move(options))) {
  connection_->set_handlers(
      {.on_frame = [this](const amqp::Frame& frame) { on_frame(frame); },
       .on_closed = [this](const CloseReason& reason) { close_reason_ = reason; }});
}

std::expected<void, std::string> BlockingChannel::open(const Uri& uri) {
  const auto connected = connect(uri);
  if (connected) return {};
  return std::unexpected(fmt::format("{}:{}: {}", uri.host, uri.port, connected.error()));
}

std::expected<void, std::string> BlockingChannel::connect(const Uri& uri) {
  if (auto resolved = open_blocking(io_, *connection_, uri); !resolved) return resolved;
  const auto opened = call<amqp::ChannelOpenOk>(amqp::ChannelOpen{});
  if (!opened) return std::unexpected(opened.error());
  return {};
}

std::expected<amqp::Method, std::string> BlockingChannel::exchange(
    const amqp::Method& request, const amqp::MethodInfo& expected) {
  awaits_reply_ = true;
  connection_->send(request);
  connection_->flush();
  connection_->resume();
  while (awaits_reply_ && connection_->state() != Connection::State::closed)
    run_one(io_);
  if (awaits_reply_) return std::unexpected(close_reason_ ? close_reason_->cause : "closed");
  if (!reply_) return std::unexpected(reply_.error().wire_text());
  if (const auto* refusal = std::get_if<amqp::ChannelClose>(&*reply_);
      refusal != nullptr && !refusal->reply_text.empty())
    return std::unexpected(refusal->reply_text);
  if (amqp::info_of(*reply_).key() != expected.key())
    return std::unexpected(unexpected_method(expected, *reply_));
  return *std::move(reply_);
}

void BlockingChannel::on_frame(const amqp::Frame& frame) {
  if (!awaits_reply_) return connection_->pause();
  if (frame.type != amqp::FrameType::method) return;
  reply_ = amqp::decode_method(frame.payload);
  awaits_reply_ = false;
}

void BlockingChannel::start(Connection::Handlers handlers) {
  if (close_reason_ && handlers.on_closed) handlers.on_closed(*close_reason_);
  connection_->set_handlers(std::move(handlers));
  connection_->resume();
}

}  // namespace warren::amqp_client
