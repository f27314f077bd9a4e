// ResetTarget: the point to which an operator resets a group's offsets. Pure: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace warren::kafka {

struct ResetTarget {
  enum class Kind : std::uint8_t { offset, time };

  Kind kind = Kind::offset;
  // An offset, which each partition limits to its own range, or milliseconds since the Unix epoch.
  std::uint64_t value = 0;

  bool operator==(const ResetTarget&) const = default;
};

// Accepts "earliest", "latest", an offset, an age such as "2h", and a time in UTC such as
// "2030-01-31T12:00:00Z", which may have three decimals.
std::optional<ResetTarget> parse_reset_target(std::string_view text, std::uint64_t now_ms);

}  // namespace warren::kafka
