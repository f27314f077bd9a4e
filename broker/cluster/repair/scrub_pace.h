// How fast the scrub reads, and how long it rests between two passes. Both follow the amount of
// stored data. Pure: any thread.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace warren::cluster {

constexpr std::uint64_t least_scrub_bytes_per_s = 8u << 20, most_scrub_bytes_per_s = 128u << 20;

// A pass takes two days at most, unless that needs more than the highest rate.
constexpr std::uint64_t scrub_bytes_per_s(std::uint64_t stored_bytes) {
  constexpr auto pass_s =
      static_cast<std::uint64_t>(std::chrono::days(2) / std::chrono::seconds(1));
  return std::clamp(stored_bytes / pass_s, least_scrub_bytes_per_s, most_scrub_bytes_per_s);
}

// The pause after reading `bytes`. Above the lowest rate, the time that the read `took` counts
// towards it, but a slow disk still gets a quarter of the pause.
constexpr std::chrono::milliseconds scrub_pause(std::uint64_t stored_bytes, std::uint64_t bytes,
                                                std::chrono::milliseconds took) {
  const std::uint64_t rate = scrub_bytes_per_s(stored_bytes);
  const std::chrono::milliseconds share(bytes * 1000 / rate + 1);
  return rate == least_scrub_bytes_per_s ? share : std::max(share - took, share / 4);
}

// Nine times as long as the pass took, but the next pass begins within a week of the last one.
constexpr std::chrono::milliseconds scrub_rest(std::chrono::milliseconds pass) {
  return std::max<std::chrono::milliseconds>(std::min(9 * pass, std::chrono::weeks(1) - pass),
                                             std::chrono::minutes(1));
}

}  // namespace warren::cluster
