// OutputQueue: the bytes that a connection has produced and its stream has not yet taken. It has no
// limit of its own: the protocol stops producing. Owned by a BufferedStream; pure: its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <span>

#include "broker/amqp_codec/output_buffer.h"
#include "broker/base/clock.h"
#include "broker/net/stall_watch.h"

namespace warren::net {

class OutputQueue {
 public:
  using Buffer = amqp::OutputBuffer;  // plain bytes, with nothing specific to AMQP

  explicit OutputQueue(Milliseconds stall_timeout) : stall_(stall_timeout, 1) {}

  // The protocol appends to this.
  Buffer& buffer() { return buffer_; }
  std::size_t size() const { return buffer_.size(); }
  std::uint64_t sent_bytes() const { return sent_bytes_; }

  // Marks the end of one of the protocol's frames, for a transport that has messages.
  void end_message() {
    if (message_ends_ && open_) message_ends_->push_back(sent_bytes_ + size());
  }
  // For that transport. The ends are offsets in the whole output; null unless they are recorded.
  void record_message_ends() { message_ends_ = std::make_unique<std::deque<std::uint64_t>>(); }
  std::deque<std::uint64_t>* message_ends() { return message_ends_.get(); }

  // Returns the number of pieces to write. It is 0 while another write is pending.
  std::size_t begin_write(std::span<Buffer::Piece> pieces) {
    if (writing_) return 0;
    if (!open_) buffer_.consume(size());
    writing_ = !buffer_.empty();
    return buffer_.gather(pieces);
  }
  void end_write(std::size_t count) {
    writing_ = false;
    buffer_.consume(count);
    sent_bytes_ += count;
    if (count > 0) stall_.reset();
  }
  bool is_writing() const { return writing_; }

  // Called periodically while bytes are queued, with the sent bytes that the peer has not
  // acknowledged.
  void check_stall(BootTime now, std::uint64_t unacknowledged) {
    stall_.look(now, sent_bytes_ > unacknowledged ? sent_bytes_ - unacknowledged : 0);
  }
  // The peer has accepted no byte within the stall timeout.
  bool is_stalled() const { return stall_.is_stalled(); }
  BootTime idle_for(BootTime now) const { return stall_.idle_for(now); }

  // From now on, begin_write() discards whatever is queued.
  void close() { open_ = false; }
  bool is_open() const { return open_; }

 private:
  Buffer buffer_;
  std::unique_ptr<std::deque<std::uint64_t>> message_ends_;
  StallWatch stall_;
  std::uint64_t sent_bytes_ = 0;
  bool open_ = true, writing_ = false;
};

}  // namespace warren::net
