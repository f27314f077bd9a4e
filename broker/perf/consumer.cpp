#include "broker/perf/consumer.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "broker/perf/content_header.h"

namespace warren::perf {

std::string Consumer::open(const Uri& uri, const std::string& queue) {
  if (const auto opened = channel_.open(uri); !opened) return opened.error();
  if (options_.prefetch > 0) {
    amqp::BasicQos qos;
    qos.prefetch_count = options_.prefetch;
    if (const auto set = channel_.call<amqp::BasicQosOk>(qos); !set) return set.error();
  }
  amqp::BasicConsume consume;
  consume.queue = queue;
  consume.no_ack = options_.auto_ack;
  if (!options_.offset.empty()) consume.arguments.add("x-stream-offset", options_.offset);
  const auto consuming = channel_.call<amqp::BasicConsumeOk>(consume);
  return consuming ? std::string() : consuming.error();
}

void Consumer::start() {
  const auto on_closed = [this](const amqp_client::CloseReason& reason) {
    if (!stopped_) tally_.failure = "consumer: " + reason.cause;
  };
  channel_.start(
      {.on_frame = [this](const amqp::Frame& frame) { on_frame(frame); }, .on_closed = on_closed});
}

void Consumer::close() {
  stopped_ = true;
  channel_.connection().close();
}

void Consumer::on_frame(const amqp::Frame& frame) {
  switch (frame.type) {
    case amqp::FrameType::method:
      return on_method(frame.payload);
    case amqp::FrameType::header:
      return on_header(frame.payload);
    case amqp::FrameType::body:
      return on_body(frame.payload);
    case amqp::FrameType::heartbeat:
      return;
  }
}

void Consumer::on_method(std::string_view payload) {
  const auto method = amqp::decode_method(payload);
  if (!method) return;
  if (const auto* deliver = std::get_if<amqp::BasicDeliver>(&*method)) {
    tag_ = deliver->delivery_tag;
    if (deliver->redelivered) ++tally_.redelivered;
  } else if (const auto* close = std::get_if<amqp::ChannelClose>(&*method)) {
    tally_.failure = "consumer: " + close->reply_text;
  } else if (std::holds_alternative<amqp::BasicCancel>(*method)) {
    tally_.failure = "consumer: cancelled by the broker";
  }
}

void Consumer::on_header(std::string_view payload) {
  const auto header = read_content_header(payload);
  if (!header) return;
  body_left_ = header->body_size;
  first_body_frame_ = true;
  if (body_left_ == 0) on_whole_message();
}

void Consumer::on_body(std::string_view payload) {
  std::int64_t sent = 0;
  if (std::exchange(first_body_frame_, false) && payload.size() >= sizeof sent) {
    std::memcpy(&sent, payload.data(), sizeof sent);
    const std::int64_t now = now_ns();
    const std::int64_t due = sent + std::int64_t{options_.delay_ms} * 1'000'000;
    // A message of an earlier boot would give nonsense.
    if (sent > 0 && due <= now) tally_.delivery.add(static_cast<std::uint64_t>(now - due));
    if (sent > 0 && options_.delay_ms > 0 && due > now)
      tally_.failure = "a delayed message was delivered before its due time";
  }
  body_left_ -= std::min<std::uint64_t>(body_left_, payload.size());
  if (body_left_ == 0) on_whole_message();
}

void Consumer::on_whole_message() {
  ++tally_.consumed;
  if (options_.auto_ack || ++unacknowledged_ < options_.ack_every) return;
  settle();
}

void Consumer::settle() {
  if (options_.auto_ack || std::exchange(unacknowledged_, 0) == 0) return;
  channel_.connection().writer().method(amqp_client::data_channel, amqp::BasicAck{tag_, true});
  channel_.connection().flush();
}

}  // namespace warren::perf
