#include "broker/protocols/stomp/incoming_message.h"

#include <algorithm>
#include <utility>

namespace warren::stomp {

IncomingMessage::IncomingMessage(service::Publisher& publisher, const Settings& settings,
                                 Start start)
    : publisher_(publisher), settings_(settings), start_(std::move(start)) {
  publisher_.announce();
}

Result<void> IncomingMessage::add(const BodyReader::Piece& piece) {
  const std::size_t arrived = buffered_.size() + piece.bytes.size();
  if (piece.is_last && !start_.body_bytes && !publisher_.is_uploading())
    start_.body_bytes = arrived;
  // A small body of unknown size must not wait for the memory of the largest one.
  const bool is_small = start_.head.raw_properties.size() + arrived < service::uncharged_bytes;
  if (!publisher_.is_receiving() && (start_.body_bytes || !is_small))
    if (auto reserved = reserve(); !reserved) return reserved;
  const std::size_t part_bytes = settings_.body_part_bytes;
  if (piece.is_last && buffered_.empty() && arrived <= part_bytes) return publish(piece.bytes);
  // A full part is sent only when more follows, so that the end of the body is never empty.
  for (std::string_view rest = piece.bytes; !rest.empty();) {
    if (buffered_.size() == part_bytes)
      if (auto sent = send_part(); !sent) return sent;
    if (publisher_.is_receiving())
      buffered_.reserve(std::min<std::uint64_t>(expected_bytes(), part_bytes));
    const std::string_view bytes = rest.substr(0, part_bytes - buffered_.size());
    buffered_ += bytes;
    rest.remove_prefix(bytes.size());
  }
  return piece.is_last ? publish(buffered_) : Result<void>();
}

std::uint64_t IncomingMessage::expected_bytes() const {
  return start_.body_bytes.value_or(std::min(settings_.max_frame_size, settings_.max_message_size));
}

Result<void> IncomingMessage::reserve() {
  const service::Message& head = start_.head;
  return publisher_.begin_receiving(
      {.head_bytes = head.raw_properties.size(),
       .body_bytes = expected_bytes(),
       .is_reply = head.exchange.empty() && peers::is_reply_queue(head.routing_key)});
}

Result<void> IncomingMessage::send_part() {
  if (!publisher_.is_uploading()) {
    if (auto begun = publisher_.begin(start_.head, start_.tag, start_.enlistment); !begun)
      return begun;
    if (publisher_.keeps_whole_body()) {  // the reservation was for one part
      publisher_.end_receiving();
      if (auto reserved = reserve(); !reserved) return reserved;
    }
  }
  publisher_.add(Bytes(std::exchange(buffered_, {})));
  return {};
}

Result<void> IncomingMessage::publish(std::string_view last_bytes) {
  publisher_.end_receiving();
  start_.head.body = Bytes(nullptr, last_bytes);
  if (publisher_.is_uploading()) return publisher_.end(start_.head);
  return publisher_.publish(start_.head, start_.tag, start_.enlistment);
}

}  // namespace warren::stomp
