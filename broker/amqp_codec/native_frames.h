// Carries a native slice (base/native_format.h) between a shovel and its own node. The slice
// follows the message's method, in content headers with a body size that no message can have. These
// frames are valid on in-process connections only, so no client can forge a slice. Pure: any
// thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/amqp_codec/frame.h"
#include "broker/amqp_codec/wire.h"

namespace warren::amqp {

inline constexpr std::uint64_t native_frame_marker = UINT64_MAX;

inline void write_native_frames(FrameWriter& out, ChannelNumber channel, std::string_view native) {
  constexpr std::size_t piece_bytes = 4000;  // fits the smallest frame_max
  for (std::size_t at = 0; at < native.size(); at += piece_bytes)
    out.content_header(channel, native.substr(at, piece_bytes), native_frame_marker);
}

// Returns nothing for an ordinary frame.
inline std::optional<std::string_view> native_piece_of(const Frame& frame) {
  if (frame.type != FrameType::header) return std::nullopt;
  WireReader header(frame.payload);
  header.u32();  // class and weight
  if (header.u64() != native_frame_marker) return std::nullopt;
  return header.rest();
}

}  // namespace warren::amqp
