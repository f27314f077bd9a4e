// FrameWriter: wraps a connection's output in WebSocket frames, many for each write. The bytes stay
// in the OutputQueue until their batch is written, so the protocol's limits and the memory budget
// still count them. Owned by a BufferedStream; pure. Source: RFC 6455 §5.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/net/output_queue.h"
#include "broker/net/websocket/frame_format.h"

namespace warren::net::websocket {

class FrameWriter {
 public:
  // The payload of one batch. A longer message is sent in fragments.
  static constexpr std::size_t max_batch_bytes = 64u << 10;

  // The queue outlives this.
  FrameWriter(OutputQueue& output, Messages messages);

  // Replaces a pong that still waits for a batch.
  void queue_pong(std::string payload) { pong_ = std::move(payload); }
  bool has_pong() const { return pong_.has_value(); }

  // Returns false if there is nothing to write, or if the previous batch is not yet written.
  bool begin_batch();
  std::string_view unwritten() const { return std::string_view(batch_).substr(written_); }
  // Ends the batch once all of it is written.
  void advance(std::size_t count);

  // Returns the close frame, after which no batch begins. It is empty if it was returned before, or
  // would interrupt a batch.
  std::string close(CloseCode code);
  // Frees the memory that is kept for the next batch. REQUIRES: unwritten() is empty.
  void shrink();

 private:
  class Cursor;

  void add_payload();
  void add_messages(Cursor& cursor, std::deque<std::uint64_t>& ends);
  void add_frame(Cursor& cursor, Opcode opcode, std::size_t size, bool is_final);

  OutputQueue& output_;
  const Messages messages_;
  std::vector<OutputQueue::Buffer::Piece> pieces_;
  std::string batch_;
  std::size_t written_ = 0, payload_bytes_ = 0;  // of the batch
  std::optional<std::string> pong_;
  bool inside_message_ = false, closed_ = false;
};

}  // namespace warren::net::websocket
