#include "broker/protocols/stream_protocol/input.h"

#include <fmt/format.h>

namespace warren::stream_protocol {

Input::Input(ConnectionContext& context, net::BufferedStream& stream)
    : context_(context),
      stream_(stream),
      reservation_(context.client.flow_control().bodies(), context.settings.stall_timeout) {}

// A client may exceed a smaller size that it has chosen itself, as on RabbitMQ.
std::size_t Input::limit() const {
  const Settings& settings = context_.settings;
  return context_.client.login().has_entered() ? settings.frame_max : settings.initial_frame_max;
}

std::optional<Frame> Input::peek() {
  const std::string_view unread = stream_.input().unread();
  const std::uint64_t size = frame_bytes(unread);
  if (size > frame_size_bytes + limit()) [[unlikely]] {
    context_.fail(Code::frame_too_large,
                  fmt::format("a frame has {} bytes, but {} allows {}", size - frame_size_bytes,
                              context_.client.login().has_entered() ? "stream.frame_max"
                                                                    : "initial_frame_max",
                              limit()));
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
  return size > unread.size() && size <= frame_size_bytes + limit() ? size : 0;
}

void Input::reserve() {
  if (!stream_.input().is_scarce()) return;
  if (const std::size_t bytes = partial_frame_bytes(); bytes >= service::uncharged_bytes)
    reservation_.reserve(bytes);
}

}  // namespace warren::stream_protocol
