// Spells encoded bytes for the codec's tests, without the codec's own writer.
#pragma once

#include <string>
#include <string_view>

namespace warren::amqp10 {

// Pairs of hexadecimal digits, and text in single quotes: "a1 02 'hi'".
inline std::string wire(std::string_view text) {
  std::string bytes;
  bool quoted = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\'')
      quoted = !quoted;
    else if (quoted)
      bytes += text[i];
    else if (text[i] != ' ')
      bytes += static_cast<char>(std::stoi(std::string(text.substr(i++, 2)), nullptr, 16));
  }
  return bytes;
}

inline std::string four_bytes(std::size_t n) {
  return {static_cast<char>(n >> 24), static_cast<char>(n >> 16), static_cast<char>(n >> 8),
          static_cast<char>(n)};
}

// `constructor` ends with the long format code of a list, map or array.
inline std::string compound(std::string_view constructor, std::size_t count,
                            const std::string& elements) {
  return wire(constructor) + four_bytes(elements.size() + 4) + four_bytes(count) + elements;
}

inline std::string long_binary(std::size_t size) {
  return wire("b0") + four_bytes(size) + std::string(size, 'b');
}

// The condition of an Expected's error, or "ok".
std::string condition_of(const auto& result) {
  return result ? "ok" : result.error().condition;
}

}  // namespace warren::amqp10
