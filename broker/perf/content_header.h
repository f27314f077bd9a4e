// The parts of a content header frame that warren-perf reads. Pure: any thread. Source: AMQP 0-9-1
// §4.2.6.1.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace warren::perf {

struct ContentHeader {
  std::uint64_t body_size = 0;
  std::string_view raw_properties;  // points into the payload
};

inline std::optional<ContentHeader> read_content_header(std::string_view payload) {
  constexpr std::size_t body_size_at = 4, properties_at = 12;
  if (payload.size() < properties_at) return std::nullopt;
  std::uint64_t size = 0;
  for (const unsigned char byte : payload.substr(body_size_at, sizeof size))
    size = size << 8 | byte;
  return ContentHeader{size, payload.substr(properties_at)};
}

}  // namespace warren::perf
