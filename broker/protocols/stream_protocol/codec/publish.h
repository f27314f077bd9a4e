// The Publish frame. Version 2 has a filter value for each entry. Pure.
//
//   publisher u8 | count u32 | count * (publishing id u64 | [filter value] | entry)
//   entry:  0, length u31 | message
//           1, codec u3, 0 u4 | records u16 | unpacked length u32 | length u32 | packed records
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "broker/protocols/stream_protocol/codec/frame.h"

namespace warren::stream_protocol {

struct PublishedEntry {
  std::uint64_t id = 0;
  std::optional<std::string_view> filter_value;
  std::string_view entry;  // with its length or sub-entry header, as a chunk has it
};

// Walks over a Publish frame without copying. The views point into the frame.
class PublishReader {
 public:
  explicit PublishReader(const Frame& frame)
      : in_(frame.content), has_filter_values_(frame.version == 2) {
    in_.require(frame.version == 1 || frame.version == 2);
    in_(publisher_, remaining_);
  }

  std::uint8_t publisher() const { return publisher_; }

  // Returns false at the end of the frame, and at a malformed entry.
  bool next(PublishedEntry& published) {
    if (remaining_ == 0) return false;
    --remaining_;
    published.id = in_.number<std::uint64_t>();
    published.filter_value.reset();
    if (has_filter_values_) {
      const bool is_null = in_.rest().starts_with("\xff\xff");
      const std::string_view value = in_.string();
      if (!is_null) published.filter_value = value;
    }
    published.entry = in_.take(entry_bytes(in_.rest()));
    return in_.ok();
  }
  // After next() has returned false: whether the frame had exactly the entries that it announced.
  bool is_complete() const { return in_.ok() && in_.rest().empty(); }

 private:
  static std::size_t entry_bytes(std::string_view at) {
    constexpr std::size_t simple_head = 4, packed_head = 11;
    if (at.size() < simple_head) return simple_head;
    if ((at.front() & 0x80) == 0) return simple_head + load_big_endian<std::uint32_t>(at.data());
    if (at.size() < packed_head) return packed_head;
    return packed_head + load_big_endian<std::uint32_t>(at.data() + packed_head - 4);
  }

  WireReader in_;
  const bool has_filter_values_;
  std::uint8_t publisher_ = 0;
  std::uint32_t remaining_ = 0;
};

// Appends a whole frame, of version 2 if any entry has a filter value.
void encode_publish(std::string& out, std::uint8_t publisher,
                    std::span<const PublishedEntry> entries);

}  // namespace warren::stream_protocol
