// The arguments of the commands for subscriptions. Plain values.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace warren::stream_protocol {

// Where a subscription starts. The numbers are those of the protocol.
struct OffsetSpec {
  // `none` occurs only in the response to a ConsumerUpdate.
  enum class Type : std::uint8_t { none = 0, first = 1, last = 2, next = 3, offset = 4, time = 5 };

  Type type = Type::none;
  std::uint64_t value = 0;  // an offset, or the bits of signed milliseconds since the Unix epoch
};

struct SubscribeRequest {
  std::uint8_t id = 0;
  std::string stream;
  OffsetSpec start;
  std::uint16_t credit = 0;
  std::vector<std::pair<std::string, std::string>> properties;
};

}  // namespace warren::stream_protocol
