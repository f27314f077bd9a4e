// Splits input into frames, and encodes and decodes the commands of commands.h. Pure.
//
//   size u32 (of what follows) | key u16 | version u16 | content
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/protocols/stream_protocol/codec/commands.h"
#include "broker/protocols/stream_protocol/codec/wire.h"

namespace warren::stream_protocol {

inline constexpr std::size_t frame_size_bytes = 4;
inline constexpr std::size_t frame_head_bytes = 8;

struct Frame {
  WireKey key{};  // zero if the frame is too short to have one
  std::uint16_t version = 0;
  std::string_view content;
};

// Returns the size of the first frame including its size field, or 0 if that field is incomplete.
inline std::uint64_t frame_bytes(std::string_view input) {
  if (input.size() < frame_size_bytes) return 0;
  return frame_size_bytes + std::uint64_t{load_big_endian<std::uint32_t>(input.data())};
}

// REQUIRES: `whole` is exactly one frame.
inline Frame split_frame(std::string_view whole) {
  if (whole.size() < frame_head_bytes) return {};
  return {WireKey{load_big_endian<std::uint16_t>(whole.data() + 4)},
          load_big_endian<std::uint16_t>(whole.data() + 6), whole.substr(frame_head_bytes)};
}

// Returns nothing if the frame is malformed or has an unknown version. The key is not checked.
template <typename Command>
std::optional<Command> decode(const Frame& frame) {
  Command command;
  WireReader reader(frame.content);
  Command::fields(command, reader);
  if (frame.version != 1 || !reader.ok() || !reader.rest().empty()) return std::nullopt;
  return command;
}

// Appends the head of a frame. Returns its position, for end_frame().
inline std::size_t begin_frame(std::string& out, WireKey key, std::uint16_t version = 1) {
  const std::size_t start = out.size();
  WireWriter{out}(std::uint32_t{0}, key, version);
  return start;
}

// Sets the frame's size. `following` counts the bytes that the caller sends separately.
inline void end_frame(std::string& out, std::size_t start, std::size_t following = 0) {
  const std::size_t size = out.size() - start - frame_size_bytes + following;
  store_big_endian(out.data() + start, static_cast<std::uint32_t>(size));
}

// Appends a whole frame.
template <typename Command>
void encode(std::string& out, const Command& command, WireKey key = Command::key) {
  const std::size_t start = begin_frame(out, key);
  WireWriter writer(out);
  Command::fields(command, writer);
  end_frame(out, start);
}

}  // namespace warren::stream_protocol
