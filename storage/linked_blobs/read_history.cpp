#include "storage/linked_blobs/read_history.h"

#include <algorithm>
#include <utility>

namespace warren::storage {

namespace {

// Below this size, a request to the disk for each value costs more than the page cache.
constexpr std::uint64_t min_direct_read_bytes = 64u << 10;
constexpr std::uint64_t max_tracked_offset = 256u << 20;
// This is less than the pause between two passes of the scrub.
constexpr std::uint32_t recent_read_s = 30;
// Keys and Raft's state lie between adjacent values.
constexpr std::uint64_t max_run_gap_bytes = 1024;
constexpr std::uint64_t max_prefetch_bytes = 256u << 10;

}  // namespace

bool ReadHistory::should_read_directly(FileRange value, std::chrono::steady_clock::time_point now) {
  if (value.size() < min_direct_read_bytes || value.begin >= max_tracked_offset) return false;
  const auto now_s = static_cast<std::uint32_t>(now.time_since_epoch() / std::chrono::seconds(1));
  const std::size_t slot = value.begin / min_direct_read_bytes;
  const std::lock_guard lock(mutex_);
  if (slot >= recent_until_s_.size()) recent_until_s_.resize(slot + 1);
  return std::exchange(recent_until_s_[slot], now_s + recent_read_s) <= now_s;
}

FileRange ReadHistory::range_to_prefetch(FileRange value) {
  const std::lock_guard lock(mutex_);
  for (Run& run : runs_) {
    if (value.begin < run.read.end || value.begin > run.read.end + max_run_gap_bytes) continue;
    const std::uint64_t ahead = std::min(run.read.size() / 3, max_prefetch_bytes);
    run.read.end = value.end;
    if (run.prefetched_end >= value.end + ahead / 2) return {};
    const std::uint64_t begin = std::max(run.prefetched_end, value.begin);
    run.prefetched_end = value.end + ahead;
    return {begin, run.prefetched_end};
  }
  runs_[started_runs_++ % runs_.size()] = {value, value.end};
  return value;
}

}  // namespace warren::storage
