// Parses and writes the frames of clients and servers. A frame's head is its command, its headers
// and an empty line. The body and a NUL follow. Pure: any thread, one at a time. Source: STOMP 1.2,
// "STOMP Frames".
#pragma once

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/protocols/stomp/codec/failure.h"

namespace warren::stomp {

enum class Version : std::uint8_t { v1_0, v1_1, v1_2 };

// A head of this size still fits into an AMQP 0-9-1 header frame after conversion.
inline constexpr std::size_t head_bytes_limit = 64u << 10;
// Bounds the search for repeated headers, which is quadratic.
inline constexpr std::size_t header_limit = 256;
// The line feed is optional, but clients that read whole lines need it.
inline constexpr std::string_view frame_end{"\0\n", 2};

// Surrounding spaces are ignored by all three.
std::string_view trimmed(std::string_view text);
std::optional<bool> parse_flag(std::string_view text);
template <typename Integer>
std::optional<Integer> parse_number(std::string_view text) {
  text = trimmed(text);
  Integer value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return value;
}
std::vector<std::string_view> split_at_commas(std::string_view text);

struct Header {
  std::string_view name, value;
  bool operator==(const Header&) const = default;
};

struct Head {
  std::string_view command;
  std::vector<Header> headers;  // unescaped; only the first of each name
  std::optional<std::uint64_t> content_length;

  bool is_connect() const { return command == "CONNECT" || command == "STOMP"; }
  std::optional<std::string_view> find(std::string_view name) const {
    for (const Header& header : headers)
      if (header.name == name) return header.value;
    return std::nullopt;
  }
  // Returns nothing if the header is absent, or is neither true nor false.
  std::optional<bool> flag(std::string_view name) const {
    return parse_flag(find(name).value_or(""));
  }
};

// The number of heart-beats and NULs at the start of `input`, which belong to no frame.
std::size_t padding_bytes(std::string_view input);

// Reuses its memory from one frame to the next.
class HeadParser {
 public:
  // Returns the size of the head at the start of `input`, or 0 if it is incomplete. Errors are
  // fatal. REQUIRES: `input` does not begin with padding.
  Checked<std::size_t> parse(std::string_view input, std::size_t max_bytes, Version version);
  // Its views are valid as long as the input, and until the next parse().
  const Head& head() const { return head_; }
  void shrink();

 private:
  Checked<std::size_t> split_lines(std::string_view input);
  Checked<void> decode_headers(std::string_view text, Version version);
  bool unescape(std::string_view& text);

  Head head_;
  std::string unescaped_;
};

// Appends a head to a string.
class HeadWriter {
 public:
  HeadWriter(std::string& out, std::string_view command, Version version);

  // Omits a header that contains NUL, or from version 1.1 on is not UTF-8.
  HeadWriter& add(std::string_view name, std::string_view value);
  HeadWriter& add_number(std::string_view name, std::uint64_t value);
  // Adds content-length unless the body is empty, and ends the head.
  void end(std::uint64_t body_bytes = 0);

 private:
  void append_escaped(std::string_view text, bool is_name);

  std::string& out_;
  const Version version_;
};

// Reads a body that may arrive in several pieces.
class BodyReader {
 public:
  BodyReader() = default;
  // Without a length, the body ends at the first NUL.
  BodyReader(std::optional<std::uint64_t> length, std::uint64_t max_bytes)
      : remaining_(length), room_(max_bytes) {}

  struct Piece {
    std::string_view bytes;  // a prefix of the input
    bool is_last = false;    // the frame's NUL follows it
  };
  // Errors are fatal.
  Checked<Piece> read(std::string_view input);

 private:
  std::optional<std::uint64_t> remaining_;
  std::uint64_t room_ = 0;
};

}  // namespace warren::stomp
