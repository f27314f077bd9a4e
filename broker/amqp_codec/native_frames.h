// Carries a native slice (base/native_format.h) over AMQP 0-9-1, for shovels and migrations. The
// slice follows the message's method, in content headers with a body size that no message can have.
// These frames are valid only on in-process connections and for administrators who ask for them,
// so no application can forge a slice. Pure: any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/amqp_codec/frame.h"
#include "broker/amqp_codec/wire.h"

namespace warren::amqp {

inline constexpr std::uint64_t native_frame_marker = UINT64_MAX;
// A client's capability. The broker grants it by repeating the name in connection.open-ok.
inline constexpr const char* native_frames_capability = "warren.native_frames";
// More than the slice of any protocol may have.
inline constexpr std::size_t native_bytes_limit = 256u << 10;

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
