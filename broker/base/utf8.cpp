#include "broker/base/utf8.h"

#include <fmt/format.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace warren {

namespace {

// Returns the length of the first character, or 0 if it is not valid UTF-8.
std::size_t first_character(std::string_view bytes) {
  const auto first = static_cast<unsigned char>(bytes[0]);
  if (first < 0x80) return 1;
  const std::size_t size = first >> 5 == 0x6    ? 2
                           : first >> 4 == 0xe  ? 3
                           : first >> 3 == 0x1e ? 4
                                                : 0;
  if (size == 0 || bytes.size() < size) return 0;
  std::uint32_t point = first & (0x7fu >> size);
  for (std::size_t i = 1; i < size; ++i) {
    const auto next = static_cast<unsigned char>(bytes[i]);
    if (next >> 6 != 2) return 0;
    point = point << 6 | (next & 0x3f);
  }
  constexpr std::array<std::uint32_t, 5> least{0, 0, 0x80, 0x800, 0x10000};
  const bool surrogate = point >= 0xd800 && point < 0xe000;
  return point < least[size] || point > 0x10ffff || surrogate ? 0 : size;
}

// Returns the position of the first byte that is not valid UTF-8, or the size if there is none.
std::size_t first_bad(std::string_view bytes, std::size_t from) {
  while (from < bytes.size()) {
    const std::size_t size = first_character(bytes.substr(from));
    if (size == 0) return from;
    from += size;
  }
  return from;
}

template <typename Replacement>
std::string replace_bad_bytes(std::string text, Replacement replacement) {
  std::size_t bad = first_bad(text, 0);
  if (bad == text.size()) return text;
  std::string out;
  for (std::size_t from = 0; from < text.size(); from = bad + 1, bad = first_bad(text, from)) {
    out.append(text, from, bad - from);
    if (bad == text.size()) break;
    out += replacement(static_cast<unsigned char>(text[bad]));
  }
  return out;
}

}  // namespace

bool is_utf8(std::string_view bytes) {
  unsigned char all_bits = 0;
  for (const char byte : bytes)
    all_bits |= static_cast<unsigned char>(byte);
  return all_bits < 0x80 || first_bad(bytes, 0) == bytes.size();
}

std::string_view utf8_prefix(std::string_view text, std::size_t max_bytes) {
  if (text.size() <= max_bytes) return text;
  while (max_bytes > 0 && (static_cast<unsigned char>(text[max_bytes]) & 0xc0) == 0x80)
    --max_bytes;
  return text.substr(0, max_bytes);
}

std::string as_utf8(std::string text) {
  return replace_bad_bytes(std::move(text), [](unsigned) { return "\xef\xbf\xbd"; });
}

std::string with_surrogate_escapes(std::string json) {
  return replace_bad_bytes(std::move(json),
                           [](unsigned byte) { return fmt::format("\\udc{:02x}", byte); });
}

}  // namespace warren
