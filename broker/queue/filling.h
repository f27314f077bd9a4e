// A queue that is being filled with another broker's messages drops none of them and does not
// expire. Its messages still get deadlines, which take effect once filling has ended. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "broker/queue/settings.h"

namespace warren::queue {

// The operator policy with this name marks the queues that it applies to as being filled.
inline constexpr std::string_view filling_policy = "warren-filling";

// The pattern of that policy if a restore has set it. Nodes then delete it once the restore's lease
// has ended.
inline constexpr std::string_view leased_filling_pattern = "^";

// The state is stored as an x-expires of a hundred years, which no client may declare, so that
// every version can read these settings.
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
