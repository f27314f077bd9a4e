#include "broker/protocols/stomp/input.h"

#include <algorithm>
#include <bit>

namespace warren::stomp {

Input::Input(ConnectionContext& context, net::BufferedStream& stream)
    : context_(context),
      stream_(stream),
      reservation_(context.client.flow_control().bodies(), context.settings.stall_timeout) {
  stream_.input().set_max_frame_bytes(head_bytes_limit);
}

std::size_t Input::max_head_bytes() const {
  const Settings& settings = context_.settings;
  const std::size_t limit = std::min<std::uint64_t>(head_bytes_limit, settings.max_frame_size);
  if (context_.client.login().has_entered()) return limit;
  return std::min<std::size_t>(limit, settings.initial_frame_max);
}

Checked<const Head*> Input::peek_head() {
  net::InputBuffer& buffer = stream_.input();
  buffer.skip(padding_bytes(buffer.unread()));
  const std::size_t limit = max_head_bytes();
  const std::string_view unread = buffer.unread().substr(0, limit);
  const Checked<std::size_t> size = parser_.parse(unread, limit, context_.output.version());
  if (!size) return std::unexpected(size.error());
  if (*size == 0) return nullptr;
  // The NUL of other frames is later skipped as padding.
  peeked_bytes_ = parser_.head().command == "SEND" ? *size : unread.find('\0', *size);
  if (peeked_bytes_ == std::string_view::npos) {
    if (unread.size() < limit) return nullptr;
    return fatal("Frame too large", "Only a SEND frame may have a body.\n");
  }
  release_head();
  return &parser_.head();
}

void Input::take_head() {
  const Settings& settings = context_.settings;
  stream_.input().skip(peeked_bytes_);
  is_in_body_ = parser_.head().command == "SEND";
  body_ = BodyReader(parser_.head().content_length,
                     std::min(settings.max_frame_size - peeked_bytes_, settings.max_message_size));
}

Checked<BodyReader::Piece> Input::take_piece() {
  Checked<BodyReader::Piece> piece = body_.read(stream_.input().unread());
  if (!piece) return piece;
  stream_.input().skip(piece->bytes.size());
  is_in_body_ = !piece->is_last;
  return piece;
}

std::size_t Input::partial_head_bytes() const {
  return std::bit_ceil(stream_.input().unread().size() + 1);
}

void Input::reserve_head() {
  const net::InputBuffer& buffer = stream_.input();
  if (buffer.is_scarce() && buffer.unread().size() >= service::uncharged_bytes)
    reservation_.reserve(head_bytes_limit);
}

bool Input::check_stall(BootTime now, bool is_reading) {
  return reservation_.check_stall(now, is_reading, stream_.counters().received_bytes);
}

}  // namespace warren::stomp
