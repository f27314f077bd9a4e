#include "broker/failover_test/clients/session.h"

#include <utility>

#include "broker/failover_test/clients/message.h"

namespace warren::failover_test {

namespace {

constexpr int heartbeats_per_timeout = 4;

amqp_client::Connection::Options session_options(const Load& load) {
  const amqp::FieldTable capabilities{{"basic.nack", true},
                                      {"publisher_confirms", true},
                                      {"consumer_cancel_notify", true},
                                      {"connection.blocked", true},
                                      {"authentication_failure_close", true}};
  const amqp::FieldTable properties{{"capabilities", capabilities},
                                    {"product", "warrenctl"},
                                    {"connection_name", "warrenctl failover_test"}};
  return {.handshake = {.client_properties = properties,
                        .heartbeat_timeout_s = static_cast<std::uint16_t>(load.heartbeat.count())},
          .heartbeat_interval = Time(load.heartbeat) / heartbeats_per_timeout,
          .max_silent_intervals = heartbeats_per_timeout};
}

// AMQP 0-9-1 §4.2.6.1
std::uint64_t body_size_of(std::string_view content_header) {
  constexpr std::size_t offset = 4;
  std::uint64_t size = 0;
  if (content_header.size() < offset + sizeof size) return 0;
  for (const unsigned char byte : content_header.substr(offset, sizeof size))
    size = size << 8 | byte;
  return size;
}

}  // namespace

// The passive declare comes first, so that a queue that was lost is reported, not created again.
std::deque<amqp::Method> after_declaring(const amqp::QueueDeclare& queue,
                                         std::deque<amqp::Method> requests) {
  requests.emplace_front(queue);
  requests.emplace_front(amqp::QueueDeclare{.queue = queue.queue, .passive = true});
  return requests;
}

Session::Session(const Context& context, std::size_t node, std::deque<amqp::Method> requests,
                 Time timeout)
    : context_(context),
      node_(node),
      connection_(std::make_shared<amqp_client::Connection>(context.io.get_executor(),
                                                            session_options(context.load))),
      requests_(std::move(requests)),
      deadline_(context.now() + timeout) {
  const auto on_read = [this] {
    if (has_logged_in_ || connection_->state() != amqp_client::Connection::State::open) return;
    has_logged_in_ = true;
    connection_->send(amqp::ChannelOpen{});
    connection_->flush();
  };
  connection_->set_handlers(
      {.on_frame = [this](const amqp::Frame& frame) { handle_frame(frame); },
       .on_read = on_read,
       .on_closed = [this](const amqp_client::CloseReason& reason) { end(reason.summary); }});
  connection_->open(context.nodes[node].uri);
}

void Session::tick() {
  if (state_ != State::ready && context_.now() > deadline_) end("no answer in time");
  if (state_ != State::ready && state_ != State::retiring) return;
  on_tick();
  connection_->flush();
}

void Session::retire() {
  if (state_ == State::opening) end("closed");
  if (state_ != State::ready) return;
  state_ = State::retiring;
  deadline_ = context_.now() + context_.load.heartbeat;
}

void Session::begin_close() {
  state_ = State::closing;
  connection_->begin_close();
}

void Session::end(std::string reason) {
  if (std::exchange(state_, State::ended) == State::ended) return;
  end_reason_ = std::move(reason);
  connection_->close();
  on_end();
}

void Session::handle_frame(const amqp::Frame& frame) {
  if (frame.type == amqp::FrameType::method) {
    const auto method = amqp::decode_method(frame.payload);
    return method ? handle_method(*method) : end(method.error().text);
  }
  if (frame.type == amqp::FrameType::header) {
    body_.clear();
    missing_body_bytes_ = body_size_of(frame.payload);
  } else {
    // One byte too many is enough to recognize somebody else's message.
    body_ += frame.payload.substr(0, max_body_bytes + 1 - body_.size());
    missing_body_bytes_ -= std::min<std::uint64_t>(missing_body_bytes_, frame.payload.size());
  }
  if (missing_body_bytes_ == 0) on_body(body_);
}

void Session::handle_method(const amqp::Method& method) {
  if (const auto* refusal = std::get_if<amqp::ChannelClose>(&method))
    return end(refusal->reply_text);
  if (state_ != State::opening) return on_method(method);
  if (const auto* reply = std::get_if<amqp::QueueDeclareOk>(&method)) declared_ = *reply;
  send_next_request();
}

void Session::send_next_request() {
  if (requests_.empty()) {
    state_ = State::ready;
    was_ready_ = true;
    return;
  }
  connection_->send(requests_.front());
  requests_.pop_front();
}

}  // namespace warren::failover_test
