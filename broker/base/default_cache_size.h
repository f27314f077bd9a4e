// How many keys a deduplicating queue remembers if it has a window of keys, but no x-cache-size.
// Replicas apply it, so it must never change.
#pragma once

#include <cstdint>

namespace warren {

constexpr std::uint32_t default_cache_size = 10'000;

}  // namespace warren
