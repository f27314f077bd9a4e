#include "broker/protocols/stream_protocol/input.h"

#include <fmt/format.h>

namespace warren::stream_protocol {

Input::Input(ConnectionContext& context, net::BufferedStream& stream)
    : context_(context),
      stream_(stream),
      reservation_(context.client.flow_control().bodies(), context.settings.stall_timeout) {}

// A client may exceed a smaller size that it has chosen itself, as on RabbitMQ. Until its head has
// arrived, any frame may be a Publish.
Input::Limit Input::limit_of_first_frame() const {
  const Settings& settings = context_.settings;
  if (!context_.client.login().has_entered())
    return {settings.initial_frame_max, "initial_frame_max"};
  const std::string_view head = stream_.input().unread().substr(0, frame_head_bytes);
  const bool may_be_publish =
      head.size() < frame_head_bytes ||
      WireKey{load_big_endian<std::uint16_t>(head.data() + frame_size_bytes)} ==
          request(Key::publish);
  if (may_be_publish && settings.publish_frame_max > settings.frame_max)
    return {settings.publish_frame_max, "the limit for Publish frames"};
  return {settings.frame_max, "stream.frame_max"};
}

std::optional<Frame> Input::peek() {
  const std::string_view unread = stream_.input().unread();
  const std::uint64_t size = frame_bytes(unread);
  if (const Limit limit = limit_of_first_frame(); size > frame_size_bytes + limit.bytes) {
    context_.fail(Code::frame_too_large,
                  fmt::format("a frame has {} bytes, but {} allows {}", size - frame_size_bytes,
                              limit.name, limit.bytes));
    return std::nullopt;
  }
  if (size == 0 || size > unread.size()) {
    stream_.input().set_max_frame_bytes(size);
    return std::nullopt;
  }
  release();
  return split_frame(unread.substr(0, size));
}

std::size_t Input::partial_frame_bytes() const {
  const std::string_view unread = stream_.input().unread();
  const std::uint64_t size = frame_bytes(unread);
  return size > unread.size() && size <= frame_size_bytes + limit_of_first_frame().bytes ? size : 0;
}

void Input::reserve() {
  if (!stream_.input().is_scarce()) return;
  if (const std::size_t bytes = partial_frame_bytes(); bytes >= service::uncharged_bytes)
    reservation_.reserve(bytes);
}

}  // namespace warren::stream_protocol
