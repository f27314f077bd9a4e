// InputBuffer: the bytes that one connection has received and not yet parsed. The buffer starts
// small and grows while reads fill it. Owned by a BufferedStream; pure: its reactor.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string_view>

namespace warren::net {

// Shared by the input buffers of one reactor.
struct InputBudget {
  std::size_t buffer_bytes = 0;  // a buffer starts at a 64th of this, and grows up to it
  std::size_t total_bytes = 0;   // above this sum, a buffer grows only to hold one whole frame
  std::size_t used_bytes = 0;
};

class InputBuffer {
 public:
  // The budget outlives the buffer.
  explicit InputBuffer(InputBudget& budget) : budget_(budget) {}
  ~InputBuffer() { budget_.used_bytes -= capacity_; }

  // The protocol's largest frame, which must fit even if it exceeds the budget's buffer size.
  void set_max_frame_bytes(std::size_t bytes) { max_frame_bytes_ = bytes; }

  // Returns the space for the next read, and invalidates unread(). `partial_frame_bytes` is the
  // full size of an incomplete first frame, or 0; it matters only while is_scarce(). REQUIRES: less
  // than a frame is unread, or can_take_more().
  std::span<char> make_room(std::size_t partial_frame_bytes);
  // The same for a client that has not logged in, whose buffer grows only once a frame fills it.
  std::size_t least_capacity(std::size_t partial_frame_bytes) const;
  std::span<char> make_room_with(std::size_t wanted);
  // The read also took `framing_bytes` of the room, which the transport has removed.
  void add(std::size_t count, std::size_t framing_bytes = 0);
  bool can_take_more() const;

  std::string_view unread() const { return {buffer_.get() + begin_, end_ - begin_}; }
  void skip(std::size_t count) { begin_ += count; }

  // Frees the memory, unless bytes are unread.
  void release();
  // The reactor's buffers exceed their budget, so each holds at most one frame.
  bool is_scarce() const { return budget_.used_bytes > budget_.total_bytes; }
  std::size_t capacity() const { return capacity_; }

 private:
  std::size_t max_capacity() const;
  std::size_t next_capacity(std::size_t partial_frame_bytes) const;

  InputBudget& budget_;
  std::size_t max_frame_bytes_ = 0;
  std::unique_ptr<char[]> buffer_;
  std::size_t capacity_ = 0, begin_ = 0, end_ = 0;
  bool filled_ = false;  // by the last read, so a larger buffer would have taken more
};

}  // namespace warren::net
