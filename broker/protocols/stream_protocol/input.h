// Input: splits one connection's input into frames, within the size limit. A frame stays in the
// input buffer until it is taken. Owned by the connection; lives on its reactor.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "broker/protocols/common/frame_reservation.h"
#include "broker/protocols/stream_protocol/connection_context.h"

namespace warren::stream_protocol {

class Input {
 public:
  Input(ConnectionContext& context, net::BufferedStream& stream);

  // Returns nothing if more bytes are needed, or after it has failed the connection. The frame is
  // valid until the stream reads again.
  std::optional<Frame> peek();
  void take() { stream_.input().skip(frame_bytes(stream_.input().unread())); }
  void discard() { stream_.input().skip(stream_.input().unread().size()); }

  std::size_t capacity() const { return stream_.input().capacity(); }
  // The full size of the first frame if it is incomplete, and 0 otherwise.
  std::size_t partial_frame_bytes() const;
  // Beyond the reactor's bound for input buffers, a large frame waits for memory as a body does.
  void reserve();
  void release() { reservation_.release(); }
  // Called periodically. True if a frame hardly continues, while others need its memory.
  bool check_stall(BootTime now, bool is_reading) {
    return reservation_.check_stall(now, is_reading, stream_.counters().received_bytes);
  }

 private:
  struct Limit {
    std::size_t bytes = 0;
    std::string_view name;
  };
  Limit limit_of_first_frame() const;

  ConnectionContext& context_;
  net::BufferedStream& stream_;
  protocols::FrameReservation reservation_;
};

}  // namespace warren::stream_protocol
