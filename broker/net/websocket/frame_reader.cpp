#include "broker/net/websocket/frame_reader.h"

#include <algorithm>
#include <cstring>

namespace warren::net::websocket {

namespace {

constexpr FrameReader::End invalid_text{CloseCode::invalid_text, "WebSocket text is not UTF-8"};

// The others are unassigned, or reserved for reporting inside an endpoint.
bool is_sendable_close_code(unsigned code) {
  return (code >= 1000 && code <= 1003) || (code >= 1007 && code <= 1014) ||
         (code >= 3000 && code <= 4999);
}

}  // namespace

std::size_t FrameReader::decode(std::span<char> bytes) {
  std::size_t decoded = 0;
  for (std::size_t at = 0; at < bytes.size() && !end_;) {
    if (payload_left_ == 0) {
      add_header_byte(bytes[at++]);
      continue;
    }
    const std::size_t count = std::min<std::uint64_t>(payload_left_, bytes.size() - at);
    unmask(bytes.subspan(at, count));
    const std::string_view payload(&bytes[at], count);
    if (is_control()) {
      control_payload_ += payload;
    } else {
      if (message_type_ == Opcode::text) text_.add(payload);
      if (text_.has_failed()) {
        end_ = invalid_text;
        break;
      }
      std::memmove(&bytes[decoded], &bytes[at], count);
      decoded += count;
    }
    at += count;
    payload_left_ -= count;
    if (payload_left_ == 0) finish_frame();
  }
  return decoded;
}

std::size_t FrameReader::extended_length_bytes() const {
  const unsigned length = header_[1] & length_bits;
  if (length == length_follows_64) return 8;
  return length == length_follows_16 ? 2 : 0;
}

// Checks the first two bytes of the header.
std::string_view FrameReader::header_violation() const {
  if ((header_[0] & reserved_bits) != 0) return "a WebSocket frame has a reserved bit set";
  if ((header_[1] & masked_bit) == 0) return "a WebSocket frame is not masked";
  if (opcode() > (is_control() ? Opcode::pong : Opcode::binary))
    return "a WebSocket frame has an unknown opcode";
  if (is_control() && (!is_final() || (header_[1] & length_bits) > max_control_bytes))
    return "a WebSocket control frame is fragmented or too long";
  if (!is_control() && (opcode() == Opcode::continuation) != message_type_.has_value())
    return "the fragments of a WebSocket message are out of order";
  return {};
}

void FrameReader::add_header_byte(char byte) {
  header_[header_size_++] = static_cast<std::uint8_t>(byte);
  if (header_size_ == 2)
    if (const std::string_view violation = header_violation(); !violation.empty())
      end_ = End{CloseCode::protocol_error, violation};
  const std::size_t mask_at = 2 + extended_length_bytes();
  if (header_size_ < mask_at + mask_bytes) return;
  header_size_ = 0;
  if (mask_at == 2) payload_left_ = header_[1] & length_bits;
  for (std::size_t i = 2; i < mask_at; ++i)
    payload_left_ = payload_left_ << 8 | header_[i];
  if (!std::in_range<std::int64_t>(payload_left_))
    end_ = End{CloseCode::protocol_error, "a WebSocket frame has an invalid length"};
  std::copy_n(&header_[mask_at], mask_bytes, mask_.begin());
  if (opcode() == Opcode::text || opcode() == Opcode::binary) message_type_ = opcode();
  if (payload_left_ == 0) finish_frame();
}

void FrameReader::unmask(std::span<char> payload) {
  const auto mask = std::bit_cast<std::uint32_t>(mask_);
  std::size_t at = 0;
  for (; at + mask_bytes <= payload.size(); at += mask_bytes) {
    std::uint32_t word = 0;
    std::memcpy(&word, &payload[at], mask_bytes);
    word ^= mask;
    std::memcpy(&payload[at], &word, mask_bytes);
  }
  for (; at < payload.size(); ++at)
    payload[at] = static_cast<char>(payload[at] ^ mask_[at % mask_bytes]);
  std::ranges::rotate(mask_, mask_.begin() + at % mask_bytes);
}

void FrameReader::finish_frame() {
  if (opcode() == Opcode::close) read_close_frame();
  if (opcode() == Opcode::ping) ping_ = control_payload_;
  control_payload_.clear();
  if (is_control() || !is_final()) return;
  if (!text_.is_valid()) end_ = invalid_text;
  message_type_.reset();
}

void FrameReader::read_close_frame() {
  const std::string_view payload = control_payload_;
  unsigned code = payload.empty() ? std::to_underlying(CloseCode::normal) : 0;
  for (const char byte : payload.substr(0, 2))
    code = code << 8 | static_cast<std::uint8_t>(byte);
  if (!is_sendable_close_code(code))
    end_ = End{CloseCode::protocol_error, "a WebSocket close frame has an invalid code"};
  else if (!payload.empty() && !is_utf8(payload.substr(2)))
    end_ = invalid_text;
  else
    end_ = End{static_cast<CloseCode>(code), "client closed the WebSocket connection"};
}

}  // namespace warren::net::websocket
