#include "broker/protocols/amqp10/input.h"

namespace warren::amqp10 {

Input::Input(net::BufferedStream& stream, service::BodyAdmission& admission,
             Milliseconds stall_timeout)
    : stream_(stream), reservation_(admission, stall_timeout) {}

std::optional<std::string_view> Input::next_header() {
  const std::string_view header = stream_.input().unread().substr(0, amqp_protocol_header.size());
  if (header.size() < amqp_protocol_header.size()) return std::nullopt;
  stream_.input().skip(header.size());
  return header;
}

Expected<std::optional<Frame>> Input::next_frame(std::uint32_t frame_max) {
  net::InputBuffer& buffer = stream_.input();
  std::string_view rest = buffer.unread();
  Expected<std::optional<Frame>> frame = read_frame(rest, frame_max);
  buffer.skip(buffer.unread().size() - rest.size());
  if (frame && *frame) release_frame();
  return frame;
}

void Input::discard() {
  stream_.input().skip(stream_.input().unread().size());
}

std::size_t Input::partial_frame_bytes(std::uint32_t frame_max) const {
  const std::size_t size = incomplete_frame_bytes(stream_.input().unread());
  return size <= frame_max ? size : 0;
}

void Input::reserve_frame(std::uint32_t frame_max) {
  if (stream_.input().is_scarce()) reservation_.reserve(partial_frame_bytes(frame_max));
}

bool Input::check_stall(BootTime now, bool is_reading) {
  return reservation_.check_stall(now, reservation_.is_held() && is_reading,
                                  stream_.counters().received_bytes);
}

}  // namespace warren::amqp10
