// Counts the messages that this process has not stored because of a header that only Warren
// interprets. Any thread.
#pragma once

#include <atomic>
#include <cstdint>

namespace warren::metrics {

inline std::atomic<std::uint64_t>& header_refusals() {
  static std::atomic<std::uint64_t> count{0};
  return count;
}

}  // namespace warren::metrics
