// FrameReader: turns a client's WebSocket frames into the byte stream that they carry. It never
// buffers a data frame, so only the protocol's own size limits apply. Owned by a BufferedStream;
// pure. Source: RFC 6455 §5.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "broker/net/websocket/frame_format.h"
#include "broker/net/websocket/text_check.h"

namespace warren::net::websocket {

class FrameReader {
 public:
  struct End {
    CloseCode code;  // for the server's close frame
    std::string_view reason;
  };

  // Takes the next received bytes, moves their payload to the front, and returns its size.
  std::size_t decode(std::span<char> bytes);
  // Set after a close frame or a violation. Further input is ignored.
  const std::optional<End>& end() const { return end_; }
  // The payload of the latest ping. Earlier ones need no answer (§5.5.3).
  std::optional<std::string> take_ping() { return std::exchange(ping_, std::nullopt); }

 private:
  Opcode opcode() const { return static_cast<Opcode>(header_[0] & opcode_bits); }
  bool is_final() const { return (header_[0] & final_bit) != 0; }
  bool is_control() const { return opcode() >= Opcode::close; }
  std::size_t extended_length_bytes() const;
  std::string_view header_violation() const;
  void add_header_byte(char byte);
  void unmask(std::span<char> payload);
  void finish_frame();
  void read_close_frame();

  std::array<std::uint8_t, max_header_bytes> header_{};
  std::array<std::uint8_t, mask_bytes> mask_{};  // rotated to begin at the next payload byte
  std::size_t header_size_ = 0;
  std::uint64_t payload_left_ = 0;
  std::optional<Opcode> message_type_;  // of the unfinished message
  TextCheck text_;
  std::string control_payload_;
  std::optional<std::string> ping_;
  std::optional<End> end_;
};

}  // namespace warren::net::websocket
