#include "broker/protocols/amqp091/input.h"

#include <algorithm>
#include <cstring>
#include <utility>

namespace warren::amqp091 {

std::size_t Input::largest() const {
  return std::max<std::size_t>(settings_.read_buffer_octets,
                               parser_.frame_max() + amqp::frame_overhead);
}

// The unread moves to the front when it has reached the end. The buffer grows while the socket
// fills it.
std::span<char> Input::make_room() {
  const std::size_t unread = end_ - begin_;
  std::size_t wanted = std::max(capacity_, settings_.read_buffer_octets / 64);
  const bool may_grow = all_octets_ + wanted <= settings_.input_octets;
  if (filled_ && wanted < largest() && may_grow) wanted = std::min(largest(), 2 * wanted);
  if (unread == wanted) wanted = largest();
  CHECK(unread < wanted, "{} octets unread", unread);
  if (wanted != capacity_) {
    auto larger = std::make_unique_for_overwrite<char[]>(wanted);
    if (unread > 0) std::memcpy(larger.get(), buffer_.get() + begin_, unread);
    buffer_ = std::move(larger);
    all_octets_ += wanted - std::exchange(capacity_, wanted);
    begin_ = 0;
  } else if (unread == 0 || end_ == capacity_) {
    std::memmove(buffer_.get(), buffer_.get() + begin_, unread);
    begin_ = 0;
  }
  end_ = begin_ + unread;
  return {buffer_.get() + end_, capacity_ - end_};
}

void Input::add(std::size_t count) {
  end_ += count;
  filled_ = end_ == capacity_;
}

bool Input::can_take_more() const {
  if (end_ - begin_ < capacity_) return true;
  return capacity_ < largest() && all_octets_ + largest() - capacity_ <= settings_.input_octets;
}

void Input::drop() {
  if (begin_ < end_) return;
  buffer_.reset();
  all_octets_ -= std::exchange(capacity_, 0);
  begin_ = end_ = 0;
}

Result<std::optional<amqp::Frame>> Input::next_frame() {
  std::string_view rest = unread();
  Result<std::optional<amqp::Frame>> frame = parser_.next(rest);
  skip(end_ - begin_ - rest.size());
  return frame;
}

bool Input::finds_close() {
  std::string_view rest = unread().substr(searched_);
  while (const std::optional<amqp::Frame> frame = parser_.next(rest).value_or(std::nullopt)) {
    if (frame->channel == ChannelNumber{0} && frame->type == amqp::FrameType::method &&
        amqp::peek_method(frame->payload).key() == amqp::ConnectionClose::info.key())
      return true;
    searched_ = end_ - begin_ - rest.size();
  }
  return false;
}

}  // namespace warren::amqp091
