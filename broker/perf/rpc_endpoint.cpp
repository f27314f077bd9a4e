#include "broker/perf/rpc_endpoint.h"

#include <algorithm>

#include "broker/amqp_codec/properties.h"
#include "broker/perf/connection_options.h"
#include "broker/perf/content_header.h"

namespace warren::perf {

namespace {
constexpr const char* direct_reply_queue = "amq.rabbitmq.reply-to";
}

RpcEndpoint::RpcEndpoint(boost::asio::io_context& io, const Options& options, Tally& tally,
                         Role role)
    : channel_(io, connection_options()),
      tally_(tally),
      role_(role),
      bodies_(options.size, options.json_bodies) {
  amqp::BasicProperties properties;
  if (role == Role::client) {
    properties.delivery_mode = options.durable ? 2 : 1;
    properties.reply_to = direct_reply_queue;
  }
  properties_ = amqp::encode_properties(properties);
}

std::string RpcEndpoint::open(const Uri& uri, const std::string& queue) {
  if (const auto opened = channel_.open(uri); !opened) return opened.error();
  if (role_ == Role::client) routing_key_ = queue;
  amqp::BasicConsume consume;
  consume.queue = role_ == Role::client ? std::string(direct_reply_queue) : queue;
  consume.no_ack = true;
  const auto consuming = channel_.call<amqp::BasicConsumeOk>(consume);
  return consuming ? std::string() : consuming.error();
}

void RpcEndpoint::start() {
  const auto on_closed = [this](const amqp_client::CloseReason& reason) {
    tally_.failure = "rpc: " + reason.cause;
  };
  channel_.start(
      {.on_frame = [this](const amqp::Frame& frame) { on_frame(frame); }, .on_closed = on_closed});
  if (role_ == Role::client) publish();
}

void RpcEndpoint::on_frame(const amqp::Frame& frame) {
  switch (frame.type) {
    case amqp::FrameType::method:
      return on_method(frame.payload);
    case amqp::FrameType::header:
      return on_header(frame.payload);
    case amqp::FrameType::body:
      body_left_ -= std::min<std::uint64_t>(body_left_, frame.payload.size());
      if (body_left_ == 0) on_whole_message();
      return;
    case amqp::FrameType::heartbeat:
      return;
  }
}

void RpcEndpoint::on_method(std::string_view payload) {
  const auto method = amqp::decode_method(payload);
  if (!method) return;
  if (const auto* refusal = std::get_if<amqp::ChannelClose>(&*method))
    tally_.failure = "rpc: " + refusal->reply_text;
}

void RpcEndpoint::on_header(std::string_view payload) {
  const auto header = read_content_header(payload);
  if (!header) return;
  if (role_ == Role::server) {
    const auto properties = amqp::scan_properties(header->raw_properties);
    routing_key_ = properties ? properties->reply_to.value_or("") : std::string_view();
    if (routing_key_.empty()) tally_.failure = "rpc: a request has no reply-to property";
  }
  body_left_ = header->body_size;
  if (body_left_ == 0) on_whole_message();
}

void RpcEndpoint::on_whole_message() {
  if (role_ == Role::client) {
    tally_.delivery.add(static_cast<std::uint64_t>(now_ns() - sent_ns_));
    ++tally_.consumed;
  }
  if (tally_.failure.empty()) publish();
}

void RpcEndpoint::publish() {
  if (role_ == Role::client) ++tally_.published;
  sent_ns_ = now_ns();
  amqp::FrameWriter& writer = channel_.connection().writer();
  writer.method(amqp_client::data_channel, amqp::BasicPublish{.routing_key = routing_key_});
  writer.content(amqp_client::data_channel, properties_, bodies_.next(sent_ns_));
  channel_.connection().flush();
}

}  // namespace warren::perf
