#include "broker/protocols/amqp10/input.h"

#include <utility>
#include "broker/protocols/common/connection_settings.h"

namespace warren::amqp10 {

Input::Input(net::BufferedStream& stream, service::BodyAdmission& admission,
             Milliseconds stall_timeout)
    : stream_(stream),
      admission_(admission),
      stall_(stall_timeout, protocols::least_body_progress) {}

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
  if (reserved_bytes_ > 0 || !stream_.input().is_scarce()) return;
  reserved_bytes_ = partial_frame_bytes(frame_max);
  admission_.reserve(reserved_bytes_, service::Pool::small_bodies);
}

void Input::release_frame() {
  if (reserved_bytes_ > 0) admission_.release(std::exchange(reserved_bytes_, 0));
}

bool Input::check_stall(BootTime now, bool is_reading) {
  if (reserved_bytes_ > 0 && is_reading && admission_.is_excessive())
    stall_.look(now, stream_.counters().received_bytes);
  else
    stall_.reset();
  return stall_.is_stalled();
}

}  // namespace warren::amqp10
