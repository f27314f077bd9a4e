// The leader epoch of every partition and batch. Committed records are never truncated and every
// node serves them, so clients have nothing to learn from another value.
#pragma once

#include <cstdint>

namespace warren::kafka {

inline constexpr std::int32_t leader_epoch = 0;

}  // namespace warren::kafka
