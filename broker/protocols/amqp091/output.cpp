#include "broker/protocols/amqp091/output.h"

namespace warren::amqp091 {

void Output::content(ChannelNumber channel, std::string_view properties,
                     std::span<const Bytes> pieces, const queue::Content& content) {
  const std::string_view body = content.body;
  std::uint64_t bytes = body.size();
  for (const Bytes& piece : pieces)
    bytes += piece.size();
  amqp::FrameWriter& out = bodies_.writer(channel);
  out.content_header(channel, properties, bytes);
  for (const Bytes& piece : pieces)
    out.body(channel, piece);
  // The writer copies a small body, which therefore needs no owner.
  if (body.size() < amqp::OutputBuffer::copy_limit) return out.body(channel, Bytes(nullptr, body));
  out.body(channel, should_copy(body.size()) ? Bytes::copy_of(body) : Bytes(content.owner, body));
  charge();
}

void Output::heartbeat() {
  writer_.heartbeat();
  work_budget_.touch();
}

void Output::protocol_header() {
  buffer().append(amqp::protocol_header);
  work_budget_.touch();
}

}  // namespace warren::amqp091
