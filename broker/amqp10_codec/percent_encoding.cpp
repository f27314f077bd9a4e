#include "broker/amqp10_codec/percent_encoding.h"

#include <charconv>
#include <cstdint>

#include "broker/base/utf8.h"

namespace warren::amqp10 {

namespace {

bool is_unreserved(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
         c == '.' || c == '_' || c == '~';
}

}  // namespace

void append_percent_encoded(std::string& out, std::string_view name) {
  constexpr std::string_view digits = "0123456789ABCDEF";
  for (const char c : name) {
    const auto byte = static_cast<std::uint8_t>(c);
    if (is_unreserved(c))
      out.push_back(c);
    else
      out.append({'%', digits[byte >> 4], digits[byte & 15]});
  }
}

std::string percent_encode(std::string_view name) {
  std::string text;
  append_percent_encoded(text, name);
  return text;
}

std::optional<std::string> percent_decode(std::string_view text) {
  std::string name;
  name.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    auto byte = static_cast<std::uint8_t>(text[i]);
    if (byte == '%') {
      if (text.size() - i < 3) return std::nullopt;
      const char* digits = text.data() + i + 1;
      if (std::from_chars(digits, digits + 2, byte, 16).ptr != digits + 2) return std::nullopt;
      i += 2;
    }
    name.push_back(static_cast<char>(byte));
  }
  if (!is_utf8(name)) return std::nullopt;
  return name;
}

}  // namespace warren::amqp10
