#include "broker/amqp10_codec/frame.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/amqp_codec/wire.h"
#include "broker/base/utf8.h"

namespace warren::amqp10 {

Expected<std::optional<Frame>> read_frame(std::string_view& unread, std::uint32_t max_frame_size) {
  if (unread.size() < frame_header_bytes) return std::nullopt;
  amqp::WireReader header(unread);
  const std::size_t size = header.u32();
  const std::size_t offset = std::size_t{header.u8()} * 4;
  const std::uint8_t type = header.u8();
  if (size > max_frame_size)
    return failure(condition::framing_error,
                   fmt::format("frame size {} exceeds the maximum of {}", size, max_frame_size));
  if (offset < frame_header_bytes || offset > size)
    return failure(condition::framing_error, "the data offset is outside the frame");
  if (type > static_cast<std::uint8_t>(FrameType::sasl))
    return failure(condition::framing_error, "unknown frame type");
  if (unread.size() < size) return std::nullopt;

  Frame frame{.type = FrameType{type},
              .channel = header.u16(),
              .payload = unread.substr(offset, size - offset)};
  unread.remove_prefix(size);
  if (frame.payload.empty()) return frame;
  Expected<Value> performative = read_value(frame.payload);
  if (!performative) return std::unexpected(std::move(performative.error()));
  if (performative->type() != Type::described)
    return failure(condition::decode_error, "the frame does not begin with a performative");
  frame.performative = *performative;
  return frame;
}

std::size_t incomplete_frame_bytes(std::string_view unread) {
  if (unread.size() < frame_header_bytes) return 0;
  const std::size_t size = amqp::WireReader(unread).u32();
  return size > unread.size() ? size : 0;
}

void FrameWriter::set_max_frame_size(std::uint32_t size) {
  CHECK(size >= min_max_frame_size, "max-frame-size = {}", size);
  max_frame_size_ = size;
}

void FrameWriter::heartbeat() {
  frame_.resize(frame_header_bytes);
  flush(FrameType::amqp, 0, 0);
}

std::size_t FrameWriter::begin_transfer(std::uint16_t channel, const Transfer& transfer,
                                        std::size_t payload_bytes) {
  prepare(transfer);
  if (!transfer.more && frame_.size() + payload_bytes > max_frame_size_) {
    Transfer continued = transfer;
    continued.more = true;
    prepare(continued);
  }
  CHECK(frame_.size() < max_frame_size_, "a transfer of {} bytes", frame_.size());
  const std::size_t fitting = std::min(payload_bytes, max_frame_size_ - frame_.size());
  flush(FrameType::amqp, channel, fitting);
  return fitting;
}

bool FrameWriter::flush(FrameType type, std::uint16_t channel, std::size_t payload_bytes) {
  const std::size_t size = frame_.size() + payload_bytes;
  const bool fits = size <= max_frame_size_;
  if (fits) {
    amqp::store_big_endian<4>(frame_.data(), size);
    frame_[4] = static_cast<char>(frame_header_bytes / 4);
    frame_[5] = static_cast<char>(type);
    amqp::store_big_endian<2>(&frame_[6], channel);
    out_.append(frame_);
  }
  clear_buffer(frame_);
  return fits;
}

// The result fits the smallest frame, also inside a transactional-state.
void FrameWriter::shorten(std::optional<AmqpError>& error) {
  if (!error) return;
  error->condition = as_utf8(error->condition.substr(0, 64));
  error->description = as_utf8(error->description).substr(0, 256);
  error->info.clear();
}

}  // namespace warren::amqp10
