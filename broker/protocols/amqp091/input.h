// Input: the octets that one connection has received and not yet parsed. It decides how large their
// buffer is. Owned by the link; pure: its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include "broker/amqp_codec/frame.h"
#include "broker/protocols/amqp091/settings.h"

namespace warren::amqp091 {

class Input {
 public:
  // `all_octets`: of the input buffers of this reactor. Both outlive it.
  Input(const Settings& settings, std::size_t& all_octets)
      : settings_(settings), all_octets_(all_octets), parser_(settings.initial_frame_max) {}
  ~Input() { all_octets_ -= capacity_; }

  // Where the next read goes. REQUIRES: less than a frame is unread, or can_take_more().
  std::span<char> make_room();
  void add(std::size_t count);
  bool can_take_more() const;
  // Gives the buffer back, unless something is unread.
  void drop();
  std::size_t capacity() const { return capacity_; }

  void set_frame_max(std::uint32_t frame_max) { parser_.set_frame_max(frame_max); }
  std::string_view unread() const { return {buffer_.get() + begin_, end_ - begin_}; }
  void skip(std::size_t count) { begin_ += count, searched_ = 0; }
  // As FrameParser::next(). The payload lives until make_room() or drop().
  Result<std::optional<amqp::Frame>> next_frame();
  // Is connection.close among the unread frames? Looks at each frame once.
  bool finds_close();

 private:
  std::size_t largest() const;

  const Settings& settings_;
  std::size_t& all_octets_;
  amqp::FrameParser parser_;
  std::unique_ptr<char[]> buffer_;
  std::size_t capacity_ = 0, begin_ = 0, end_ = 0;
  std::size_t searched_ = 0;  // octets of the unread, for a close
  bool filled_ = false;       // by the last read: a larger buffer would take more
};

}  // namespace warren::amqp091
