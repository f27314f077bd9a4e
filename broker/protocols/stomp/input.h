// Input: splits one connection's input into heads and pieces of bodies, within the size limits. A
// head stays in the input buffer until it is complete. Owned by the connection; lives on its
// reactor.
#pragma once

#include <cstddef>

#include "broker/protocols/common/frame_reservation.h"
#include "broker/protocols/stomp/connection_context.h"

namespace warren::stomp {

class Input {
 public:
  Input(ConnectionContext& context, net::BufferedStream& stream);

  // Returns null if more bytes are needed. Any frame but SEND must have arrived completely. The
  // same head is returned until take_head(). It is valid until the stream reads again.
  Checked<const Head*> peek_head();
  void take_head();
  // True from the head of a SEND until its last piece.
  bool is_in_body() const { return is_in_body_; }
  Checked<BodyReader::Piece> take_piece();
  void discard() { stream_.input().skip(stream_.input().unread().size()); }

  // The size of a head is not known in advance, so this is an estimate above what has arrived.
  std::size_t partial_head_bytes() const;
  // Beyond the reactor's bound for input buffers, a large head waits for memory as a body does.
  void reserve_head();
  void release_head() { reservation_.release(); }
  // Called periodically. True if a frame hardly continues, while others need its memory.
  bool check_stall(BootTime now, bool is_reading);

  std::size_t capacity() const { return stream_.input().capacity(); }
  void rest() { parser_.shrink(); }

 private:
  std::size_t max_head_bytes() const;

  ConnectionContext& context_;
  net::BufferedStream& stream_;
  HeadParser parser_;
  BodyReader body_;
  std::size_t peeked_bytes_ = 0;
  bool is_in_body_ = false;
  protocols::FrameReservation reservation_;
};

}  // namespace warren::stomp
