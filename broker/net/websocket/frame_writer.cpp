#include "broker/net/websocket/frame_writer.h"

#include <algorithm>
#include <span>

#include "broker/base/check.h"
#include "broker/net/websocket/text_check.h"

namespace warren::net::websocket {

namespace {

using Piece = OutputQueue::Buffer::Piece;

void append_big_endian(std::string& out, std::uint64_t value, unsigned bytes) {
  while (bytes-- > 0)
    out += static_cast<char>(value >> (8 * bytes));
}

void append_header(std::string& out, Opcode opcode, std::size_t size, bool is_final) {
  out += static_cast<char>(std::to_underlying(opcode) | (is_final ? final_bit : 0));
  if (size < length_follows_16) return append_big_endian(out, size, 1);
  const bool is_long = size > UINT16_MAX;
  out += static_cast<char>(is_long ? length_follows_64 : length_follows_16);
  append_big_endian(out, size, is_long ? 8 : 2);
}

std::size_t total_bytes(std::span<const Piece> pieces) {
  std::size_t total = 0;
  for (const Piece& piece : pieces)
    total += piece.size;
  return total;
}

}  // namespace

// A position in the queued output.
class FrameWriter::Cursor {
 public:
  explicit Cursor(std::span<const Piece> pieces) : pieces_(pieces) {}

  // Returns the next contiguous bytes, and deducts them from `wanted`.
  std::string_view take(std::size_t& wanted) {
    CHECK(!pieces_.empty());
    const Piece& piece = pieces_.front();
    const std::string_view taken = std::string_view(piece.data, piece.size).substr(offset_, wanted);
    wanted -= taken.size();
    offset_ += taken.size();
    if (offset_ == piece.size) *this = Cursor(pieces_.subspan(1));
    return taken;
  }

  bool is_at_text(std::size_t size) const {
    TextCheck check;
    for (Cursor ahead = *this; size > 0;)
      check.add(ahead.take(size));
    return check.is_valid();
  }

 private:
  std::span<const Piece> pieces_;
  std::size_t offset_ = 0;
};

FrameWriter::FrameWriter(OutputQueue& output, Messages messages)
    : output_(output), messages_(messages) {
  if (messages != Messages::unaligned) output_.record_message_ends();
}

bool FrameWriter::begin_batch() {
  if (!batch_.empty()) return false;
  if (closed_ || !output_.is_open()) {
    output_.buffer().consume(output_.size());
    return false;
  }
  if (const std::optional<std::string> pong = std::exchange(pong_, std::nullopt)) {
    append_header(batch_, Opcode::pong, pong->size(), true);
    batch_ += *pong;
  }
  output_.begin_write({});
  add_payload();
  return !batch_.empty();
}

void FrameWriter::add_payload() {
  std::deque<std::uint64_t>* ends = output_.message_ends();
  std::size_t wanted = std::min(max_batch_bytes, output_.size());
  // The type of a message depends on all its bytes.
  if (messages_ == Messages::text && !inside_message_ && !ends->empty())
    wanted = std::max<std::size_t>(wanted, ends->front() - output_.sent_bytes());
  while (total_bytes({pieces_.data(), output_.buffer().gather(pieces_)}) < wanted)
    pieces_.resize(2 * pieces_.size() + 1);
  Cursor cursor(pieces_);
  if (ends != nullptr) return add_messages(cursor, *ends);
  if (wanted > 0) add_frame(cursor, Opcode::binary, wanted, true);
}

// Only the first message of a batch can be fragmented.
void FrameWriter::add_messages(Cursor& cursor, std::deque<std::uint64_t>& ends) {
  for (bool is_first = true; payload_bytes_ < output_.size() || !ends.empty(); is_first = false) {
    const bool is_complete = !ends.empty();
    const std::size_t end = is_complete ? ends.front() - output_.sent_bytes() : output_.size();
    const bool is_final = is_complete && end <= max_batch_bytes;
    if (!is_final && !is_first) return;
    Opcode opcode = inside_message_ ? Opcode::continuation : Opcode::binary;
    if (!inside_message_ && messages_ == Messages::text && is_complete &&
        cursor.is_at_text(end - payload_bytes_))
      opcode = Opcode::text;
    add_frame(cursor, opcode, std::min(end, max_batch_bytes) - payload_bytes_, is_final);
    if (is_final) ends.pop_front();
  }
}

void FrameWriter::add_frame(Cursor& cursor, Opcode opcode, std::size_t size, bool is_final) {
  append_header(batch_, opcode, size, is_final);
  inside_message_ = !is_final;
  payload_bytes_ += size;
  while (size > 0)
    batch_ += cursor.take(size);
}

void FrameWriter::advance(std::size_t count) {
  written_ += count;
  if (written_ < batch_.size()) return;
  batch_.clear();
  written_ = 0;
  output_.end_write(std::exchange(payload_bytes_, 0));
}

std::string FrameWriter::close(CloseCode code) {
  if (std::exchange(closed_, true) || !batch_.empty()) return {};
  std::string frame;
  append_header(frame, Opcode::close, sizeof code, true);
  append_big_endian(frame, std::to_underlying(code), sizeof code);
  return frame;
}

void FrameWriter::shrink() {
  batch_.shrink_to_fit();
  pieces_.clear();
  pieces_.shrink_to_fit();
}

}  // namespace warren::net::websocket
