#include "broker/net/input_buffer.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "broker/base/check.h"

namespace warren::net {

std::size_t InputBuffer::max_capacity() const {
  return std::max(budget_.buffer_bytes, max_frame_bytes_);
}

std::size_t InputBuffer::next_capacity(std::size_t partial_frame_bytes) const {
  const std::size_t unread = end_ - begin_;
  const std::size_t smallest = budget_.buffer_bytes / 64;
  std::size_t wanted = std::max(capacity_, smallest);
  const bool may_grow = budget_.used_bytes + wanted <= budget_.total_bytes;
  if (filled_ && wanted < max_capacity() && may_grow) wanted = std::min(max_capacity(), 2 * wanted);
  if (is_scarce() && (partial_frame_bytes > 0 || unread < smallest))
    wanted = std::max(partial_frame_bytes, smallest);
  return unread == wanted ? max_capacity() : wanted;
}

std::size_t InputBuffer::least_capacity(std::size_t partial_frame_bytes) const {
  const std::size_t current = std::max(capacity_, budget_.buffer_bytes / 64);
  if (end_ - begin_ < current) return current;
  return partial_frame_bytes > current ? partial_frame_bytes : 2 * current;
}

std::span<char> InputBuffer::make_room(std::size_t partial_frame_bytes) {
  return make_room_with(next_capacity(partial_frame_bytes));
}

// Unread bytes move to the front only when they have reached the end of the buffer.
std::span<char> InputBuffer::make_room_with(std::size_t wanted) {
  const std::size_t unread = end_ - begin_;
  CHECK(unread < wanted, "{} bytes unread", unread);
  if (wanted != capacity_) {
    auto resized = std::make_unique_for_overwrite<char[]>(wanted);
    if (unread > 0) std::memcpy(resized.get(), buffer_.get() + begin_, unread);
    buffer_ = std::move(resized);
    budget_.used_bytes += wanted - std::exchange(capacity_, wanted);
    begin_ = 0;
  } else if (unread == 0 || end_ == capacity_) {
    std::memmove(buffer_.get(), buffer_.get() + begin_, unread);
    begin_ = 0;
  }
  end_ = begin_ + unread;
  return {buffer_.get() + end_, capacity_ - end_};
}

void InputBuffer::add(std::size_t count, std::size_t framing_bytes) {
  end_ += count;
  filled_ = end_ + framing_bytes == capacity_;
}

bool InputBuffer::can_take_more() const {
  if (end_ - begin_ < capacity_) return true;
  return capacity_ < max_capacity() &&
         budget_.used_bytes + max_capacity() - capacity_ <= budget_.total_bytes;
}

void InputBuffer::release() {
  if (begin_ < end_) return;
  buffer_.reset();
  budget_.used_bytes -= std::exchange(capacity_, 0);
  begin_ = end_ = 0;
}

}  // namespace warren::net
