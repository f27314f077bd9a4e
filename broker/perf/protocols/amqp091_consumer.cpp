#include "broker/perf/protocols/amqp091_consumer.h"

#include <algorithm>
#include <utility>

#include "broker/perf/content_header.h"

namespace warren::perf {

std::string Amqp091Consumer::open(const Uri& uri, const std::string& queue) {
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

void Amqp091Consumer::start() {
  const auto on_closed = [this](const amqp_client::CloseReason& reason) {
    tally_.failure = "consumer: " + reason.cause;
  };
  channel_.start(
      {.on_frame = [this](const amqp::Frame& frame) { on_frame(frame); }, .on_closed = on_closed});
}

void Amqp091Consumer::close() {
  channel_.connection().close();
}

void Amqp091Consumer::on_frame(const amqp::Frame& frame) {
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

void Amqp091Consumer::on_method(std::string_view payload) {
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

void Amqp091Consumer::on_header(std::string_view payload) {
  const auto header = read_content_header(payload);
  if (!header) return;
  body_left_ = header->body_size;
  first_body_frame_ = true;
  if (body_left_ == 0) on_whole_message();
}

void Amqp091Consumer::on_body(std::string_view payload) {
  if (std::exchange(first_body_frame_, false)) on_body_start(payload);
  body_left_ -= std::min<std::uint64_t>(body_left_, payload.size());
  if (body_left_ == 0) on_whole_message();
}

void Amqp091Consumer::acknowledge() {
  channel_.connection().writer().method(amqp_client::data_channel, amqp::BasicAck{tag_, true});
  channel_.connection().flush();
}

}  // namespace warren::perf
