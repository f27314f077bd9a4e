// A native slice holds what a message's own protocol needs to return it unchanged, apart from the
// body. Its first byte names the format, whose codec defines the rest. AMQP 0-9-1 messages have no
// slice. Storing or sending one requires feature level 3. Pure.
#pragma once

#include <cstdint>
#include <string_view>

namespace warren {

enum class NativeFormat : std::uint8_t {
  none = 0,
  amqp10 = 1,
  mqtt = 2,
  // These are batches of records, which need feature level 4: see log/batch_header.h.
  stream_entries = 3,
  record_batch = 4,     // in Kafka's format
  cleaned_entries = 5,  // the rest of a batch of stream entries: see records/cleaning.h
};

constexpr NativeFormat format_of(std::string_view native) {
  return native.empty() ? NativeFormat::none : static_cast<NativeFormat>(native.front());
}

}  // namespace warren
