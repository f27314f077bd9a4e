#include "broker/protocols/amqp091/output.h"

namespace warren::amqp091 {

namespace {
// With so much unsent the socket is slow, and more may stay for long.
constexpr std::size_t slow_octets = 64u << 10;
}  // namespace

void Output::content(ChannelNumber channel, std::string_view properties,
                     std::span<const Bytes> pieces, const queue::Content& content) {
  const std::string_view body = content.body;
  std::uint64_t octets = body.size();
  for (const Bytes& piece : pieces)
    octets += piece.size();
  amqp::FrameWriter& out = bodies_.writer(channel);
  out.content_header(channel, properties, octets);
  for (const Bytes& piece : pieces)
    out.body(channel, piece);
  // The writer copies a small body, which therefore needs no owner.
  if (body.size() < amqp::OutputBuffer::copy_limit) return out.body(channel, Bytes(nullptr, body));
  // A slice would keep its neighbours alive for as long as it waits.
  const bool waits = writing_ && size() >= slow_octets;
  out.body(channel, waits ? Bytes::copy_of(body) : Bytes(content.owner, body));
}

void Output::heartbeat() {
  writer_.heartbeat();
  turn_.touch();
}

void Output::protocol_header() {
  buffer_.append(amqp::protocol_header);
  turn_.touch();
}

// Deliveries end at the output's bound by themselves, so acks, cancels and closes are read beyond
// it. Answers that are asked for and not taken end here.
bool Output::awaits_reader() const {
  return open_ &&
         size() + bodies_.octets_behind() >= settings_.output_octets + settings_.answer_octets;
}

std::size_t Output::begin_write(std::span<amqp::OutputBuffer::Piece> pieces) {
  if (writing_) return 0;
  if (!open_) buffer_.consume(size());
  writing_ = !buffer_.empty();
  return buffer_.gather(pieces);
}

void Output::end_write(std::size_t count) {
  writing_ = false;
  buffer_.consume(count);
  sent_octets_ += count;
}

}  // namespace warren::amqp091
