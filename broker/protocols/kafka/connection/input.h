// Input: splits one connection's input into frames. Owned by the connection; lives on its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/net/buffered_stream.h"
#include "broker/protocols/common/frame_reservation.h"
#include "broker/protocols/kafka/codec/frame.h"
#include "broker/protocols/kafka/connection_context.h"

namespace warren::kafka {

class Input {
 public:
  Input(const ConnectionContext& context, net::BufferedStream& stream)
      : context_(context),
        stream_(stream),
        reservation_(context.client.flow_control().bodies(), context.settings.stall_timeout) {}

  // These describe the first frame, of which only a part may have arrived.
  std::optional<std::int16_t> key() const { return first_key(unread()); }
  std::uint64_t size() const { return frame_bytes(unread()); }
  bool is_complete() const { return size() != 0 && size() <= unread().size(); }
  std::size_t partial_frame_bytes() const { return is_complete() ? 0 : size(); }
  // Whether a Produce has a transactional id, or too little has arrived to tell. REQUIRES: key().
  bool may_be_transactional() const;

  // Fails the connection, and returns false, if the first frame is larger than any request may be.
  bool check_request_size();
  // The same with the lower limit for a client that has not logged in.
  bool check_login_size();

  // Returns the first frame without its size field. REQUIRES: is_complete().
  Bytes take();
  void discard() { stream_.input().skip(unread().size()); }

  // Call it before a read. Beyond the reactor's bound for input buffers, a large frame waits for
  // memory as a body does.
  void reserve();
  bool has_reservation() const { return reservation_.is_held(); }
  void release() { reservation_.release(); }
  // Called periodically. True if a frame hardly continues, while others need its memory.
  bool check_stall(BootTime now, bool is_reading) {
    return reservation_.check_stall(now, is_reading, stream_.counters().received_bytes);
  }
  std::size_t capacity() const { return stream_.input().capacity(); }

 private:
  std::string_view unread() const { return stream_.input().unread(); }
  bool check_size(std::uint64_t limit, std::string_view setting);

  const ConnectionContext& context_;
  net::BufferedStream& stream_;
  protocols::FrameReservation reservation_;
};

}  // namespace warren::kafka
