// One record of a record batch. Numbers are zigzag varints, and a length of -1 means null:
//
//   length of the rest, attributes u8, timestamp delta, offset delta, key, value,
//   number of headers, and for each its name and its value
//
// Plain views.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace warren::records::kafka {

using NullableBytes = std::optional<std::string_view>;

struct Header {
  std::string_view name;
  NullableBytes value;

  bool operator==(const Header&) const = default;
};

struct Record {
  std::uint32_t offset_delta = 0;
  std::int64_t timestamp_ms = -1;  // since the Unix epoch; -1 if it has none
  NullableBytes key;
  NullableBytes value;
  std::uint32_t header_count = 0;
  std::string_view headers;  // encoded: see take_header() and append_header()

  bool operator==(const Record&) const = default;
};

}  // namespace warren::records::kafka
