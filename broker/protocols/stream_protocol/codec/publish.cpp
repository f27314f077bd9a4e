#include "broker/protocols/stream_protocol/codec/publish.h"

#include <algorithm>

namespace warren::stream_protocol {

void encode_publish(std::string& out, std::uint8_t publisher,
                    std::span<const PublishedEntry> entries) {
  const bool has_filter_values = std::ranges::any_of(
      entries, [](const PublishedEntry& each) { return each.filter_value.has_value(); });
  const std::size_t start = begin_frame(out, request(Key::publish), has_filter_values ? 2 : 1);
  WireWriter write(out);
  write(publisher, static_cast<std::uint32_t>(entries.size()));
  for (const PublishedEntry& each : entries) {
    write(each.id);
    if (each.filter_value)
      write(*each.filter_value);
    else if (has_filter_values)
      write(std::int16_t{-1});
    out.append(each.entry);
  }
  end_frame(out, start);
}

}  // namespace warren::stream_protocol
