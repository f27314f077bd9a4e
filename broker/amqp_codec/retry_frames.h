// Lets a publisher retry a nacked message without duplicating it in the queues that have accepted
// it. Just before basic.nack, the broker sends a token on the same channel. The publisher repeats
// the token after basic.publish. A token is opaque, and an empty one means that no queue has the
// message. It travels as a native slice does (native_frames.h). Pure: any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/amqp_codec/frame.h"
#include "broker/amqp_codec/wire.h"

namespace warren::amqp {

inline constexpr std::uint64_t retry_frame_marker = UINT64_MAX - 1;
// A client's capability. The broker grants it by repeating the name in connection.open-ok, where
// spaces separate the names.
inline constexpr const char* selective_retry_capability = "warren.selective_retry";
inline constexpr std::size_t retry_token_limit = 256u << 10;

// Writes at least one frame.
inline void write_retry_frames(FrameWriter& out, ChannelNumber channel, std::string_view token) {
  constexpr std::size_t piece_bytes = 4000;  // fits the smallest frame_max
  for (std::size_t at = 0; at == 0 || at < token.size(); at += piece_bytes)
    out.content_header(channel, token.substr(at, piece_bytes), retry_frame_marker);
}

// Returns nothing for any other frame.
inline std::optional<std::string_view> retry_piece_of(const Frame& frame) {
  if (frame.type != FrameType::header) return std::nullopt;
  WireReader header(frame.payload);
  header.u32();  // class and weight
  if (header.u64() != retry_frame_marker) return std::nullopt;
  return header.rest();
}

}  // namespace warren::amqp
