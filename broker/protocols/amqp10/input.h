// Input: parses the frames in one connection's input buffer, and reserves memory for a large one
// when buffers are scarce. Owned by the connection; lives on its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include "broker/amqp10_codec/frame.h"
#include "broker/net/buffered_stream.h"
#include "broker/protocols/common/frame_reservation.h"

namespace warren::amqp10 {

class Input {
 public:
  Input(net::BufferedStream& stream, service::BodyAdmission& admission, Milliseconds stall_timeout);

  // Both return nothing if more bytes are needed. The views are valid until the stream reads again.
  std::optional<std::string_view> next_header();
  Expected<std::optional<Frame>> next_frame(std::uint32_t frame_max);
  void discard();
  // The size of the first unread frame if it is incomplete and valid, and 0 otherwise.
  std::size_t partial_frame_bytes(std::uint32_t frame_max) const;

  // Beyond the reactor's bound for input buffers, a large frame waits for memory as a body does.
  void reserve_frame(std::uint32_t frame_max);
  void release_frame() { reservation_.release(); }
  // Called periodically. True if that frame hardly continues, while others need its memory.
  bool check_stall(BootTime now, bool is_reading);

  std::size_t capacity() const { return stream_.input().capacity(); }

 private:
  net::BufferedStream& stream_;
  protocols::FrameReservation reservation_;
};

}  // namespace warren::amqp10
