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
constexpr std::size_t max_read_runs = 32;

bool is_followed_by(FileRange first, FileRange second) {
  return second.begin >= first.end && second.begin <= first.end + max_run_gap_bytes;
}

}  // namespace

bool ReadHistory::should_read_directly(FileRange value, std::chrono::steady_clock::time_point now) {
  if (value.size() < min_direct_read_bytes || value.begin >= max_tracked_offset) return false;
  const auto now_s = static_cast<std::uint32_t>(now.time_since_epoch() / std::chrono::seconds(1));
  const std::size_t slot = value.begin / min_direct_read_bytes;
  const std::lock_guard lock(mutex_);
  if (slot >= recent_until_s_.size()) recent_until_s_.resize(slot + 1);
  return std::exchange(recent_until_s_[slot], now_s + recent_read_s) <= now_s;
}

// A value that has overtaken others begins a run of its own, which is joined when the gap closes.
FileRange ReadHistory::range_to_prefetch(FileRange value) {
  const std::lock_guard lock(mutex_);
  Run run{value, value.begin};
  const auto before =
      std::ranges::find_if(runs_, [&](const Run& one) { return is_followed_by(one.read, value); });
  if (before != runs_.end()) {
    run = {{before->read.begin, value.end}, before->prefetched_end};
    runs_.erase(before);
  }
  const auto after =
      std::ranges::find_if(runs_, [&](const Run& one) { return is_followed_by(value, one.read); });
  const std::uint64_t begin = std::max(run.prefetched_end, value.begin);
  if (after != runs_.end()) {
    run = {{run.read.begin, after->read.end}, std::max(run.prefetched_end, after->prefetched_end)};
    runs_.erase(after);
  }
  const std::uint64_t ahead = std::min((run.read.size() - value.size()) / 3, max_prefetch_bytes);
  FileRange range = begin < value.end ? FileRange{begin, value.end} : FileRange{};
  if (run.prefetched_end < run.read.end + ahead / 2) {
    run.prefetched_end = run.read.end + ahead;
    range = {begin, run.prefetched_end};
  }
  if (runs_.size() == max_read_runs) runs_.erase(runs_.begin());
  runs_.push_back(run);
  return range;
}

}  // namespace warren::storage
