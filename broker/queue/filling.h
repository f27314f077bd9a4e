// A queue that is being filled with another broker's messages drops none of them and does not
// expire. Its messages get their deadlines all the same, which count once it is full. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "broker/queue/settings.h"

namespace warren::queue {

// The operator policy of this name says so of the queues that it holds for.
inline constexpr std::string_view filling_policy = "warren-filling";

// It is written as an x-expires of a hundred years, which no client may declare: so every version
// reads these settings.
inline constexpr std::uint64_t filling_expires_ms = 100ull * 365 * 24 * 3600 * 1000;

inline bool is_filling(const Settings& settings) {
  return settings.expires_ms == filling_expires_ms;
}

inline void begin_filling(Settings& settings) {
  settings.expires_ms = filling_expires_ms;
  settings.max_length.reset();
  settings.max_octets.reset();
}

}  // namespace warren::queue
