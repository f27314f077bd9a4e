// Builds the entries and batches of the stream protocol for tests.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/codec.h"
#include "broker/records/batch_builder.h"

namespace warren::test {

inline std::string entry_of(std::string_view record) {
  std::string entry;
  records::append_record_prefix(entry, record.size());
  return entry.append(record);
}

inline std::string packed_entry(records::Compression compression, std::uint16_t count,
                                std::size_t unpacked_bytes, std::string_view data) {
  ByteWriter out;
  out.u8(static_cast<std::uint8_t>(0x80 | static_cast<int>(compression) << 4));
  out.u8(static_cast<std::uint8_t>(count >> 8));
  out.u8(static_cast<std::uint8_t>(count));
  out.u32_be(static_cast<std::uint32_t>(unpacked_bytes));
  out.raw(entry_of(data));
  return out.take();
}

struct FilteredEntry {
  std::string bytes;
  std::optional<std::string_view> filter_value{};
};

inline records::StoredBatch stored_batch(std::initializer_list<FilteredEntry> entries,
                                         const records::BatchOrigin& origin = {}) {
  records::BatchBuilder builder;
  for (const FilteredEntry& entry : entries) {
    std::string_view bytes = entry.bytes;
    builder.add(records::take_entry(bytes).value(), entry.filter_value);
  }
  return builder.finish(origin);
}

}  // namespace warren::test
