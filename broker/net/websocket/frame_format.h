// The constants of WebSocket frames. Source: RFC 6455 §5.2, §7.4.
//
//   final:1 reserved:3 opcode:4 | masked:1 length:7 | [length:16 or 64] | [mask:32] | payload
#pragma once

#include <cstddef>
#include <cstdint>

namespace warren::net::websocket {

enum class Opcode : std::uint8_t { continuation, text, binary, close = 8, ping, pong };
enum class CloseCode : std::uint16_t { normal = 1000, protocol_error = 1002, invalid_text = 1007 };

inline constexpr unsigned final_bit = 0x80, reserved_bits = 0x70, opcode_bits = 0x0f;
inline constexpr unsigned masked_bit = 0x80, length_bits = 0x7f;
inline constexpr unsigned length_follows_16 = 126, length_follows_64 = 127;
inline constexpr std::size_t mask_bytes = 4, max_header_bytes = 14, max_control_bytes = 125;

// How a protocol's output is divided into WebSocket messages.
enum class Messages : std::uint8_t {
  unaligned,  // binary, and independent of the protocol's frames
  binary,     // one for each OutputQueue::end_message()
  text,       // the same, but as text if the message is known to be UTF-8
};

}  // namespace warren::net::websocket
