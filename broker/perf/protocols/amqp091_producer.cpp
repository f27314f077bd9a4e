#include "broker/perf/protocols/amqp091_producer.h"

namespace warren::perf {

std::string Amqp091Producer::open(const Uri& uri, const std::string& queue) {
  queue_ = queue;
  properties_ = encoded_properties();
  if (const auto opened = channel_.open(uri); !opened) return opened.error();
  if (options().confirm_window == 0) return {};
  const auto selected = channel_.call<amqp::ConfirmSelectOk>(amqp::ConfirmSelect{});
  return selected ? std::string() : selected.error();
}

void Amqp091Producer::start() {
  Producer::start();
  const auto on_written = [this](std::size_t) {
    if (connection().unsent_bytes() == 0) pump();
  };
  channel_.start(
      {.on_frame = [this](const amqp::Frame& frame) { on_frame(frame); },
       .on_written = on_written,
       .on_closed = [this](const amqp_client::CloseReason& reason) { on_failure(reason.cause); }});
}

void Amqp091Producer::write(const Bytes& body) {
  amqp::BasicPublish method;
  method.exchange = options().exchange;
  method.routing_key = queue_;
  if (options().keys > 0) draw_key(properties_);
  amqp::FrameWriter& writer = channel_.connection().writer();
  writer.method(amqp_client::data_channel, method);
  writer.content(amqp_client::data_channel, properties_, body);
}

void Amqp091Producer::on_frame(const amqp::Frame& frame) {
  if (frame.type != amqp::FrameType::method) return;  // a returned message's content
  const auto method = amqp::decode_method(frame.payload);
  if (!method) return;
  if (const auto* ack = std::get_if<amqp::BasicAck>(&*method)) {
    on_confirm(ack->multiple ? 0 : ack->delivery_tag, ack->delivery_tag, true);
  } else if (const auto* nack = std::get_if<amqp::BasicNack>(&*method)) {
    on_confirm(nack->multiple ? 0 : nack->delivery_tag, nack->delivery_tag, false);
  } else if (const auto* refusal = std::get_if<amqp::ChannelClose>(&*method)) {
    on_failure(refusal->reply_text);
  }
  pump();
}

}  // namespace warren::perf
