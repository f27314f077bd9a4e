// IndexMemory: the memory that grows with a node's stored messages. Shared by Health, the states of
// the groups and WatermarkWatch; any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>

namespace warren {

struct IndexMemory {
  // Includes the copies that exist while a snapshot is loaded or disk space is reclaimed.
  std::atomic<std::uint64_t> of_states{0};
  std::atomic<std::uint64_t> of_files{0};

  std::uint64_t bytes() const { return of_states + of_files; }
};

// Returns a queue_group::IndexGauge. Unsigned arithmetic wraps, so the addition also subtracts.
inline std::function<void(std::int64_t)> gauge_of(const std::shared_ptr<IndexMemory>& memory) {
  return [memory](std::int64_t change) { memory->of_states += static_cast<std::uint64_t>(change); };
}

}  // namespace warren
