#include "broker/runtime/limits/growing_watermark.h"

#include <algorithm>

namespace warren::runtime {

namespace {

// The base has room for an index below this size, so a small node keeps its watermark.
constexpr std::uint64_t watermark_step = 16u << 20;
// With its default size, the cache then has 1 GiB.
constexpr std::uint64_t most_cache_growth = 960u << 20;

std::uint64_t in_whole_steps(std::uint64_t bytes) {
  return bytes / watermark_step * watermark_step;
}

}  // namespace

std::uint64_t watermark_cap(std::uint64_t memory_bytes) {
  return static_cast<std::uint64_t>(0.6 * static_cast<double>(memory_bytes));
}

void GrowingWatermark::fix(std::uint64_t bytes) {
  base_ = highest_ = bytes;
  room_ = cache_bytes_ = 0;
  is_fixed_ = true;
  covers_index_ = false;
}

void GrowingWatermark::update(const Usage& usage) {
  highest_ = is_fixed_ ? base_ : std::max(base_, usage.cap);
  const std::uint64_t most = highest_ - base_;
  // The quarter is for the allocator's rounding and fragmentation.
  const std::uint64_t needed = in_whole_steps(usage.index_bytes + (usage.index_bytes / 4));
  const std::uint64_t for_index = std::min(needed, most);
  covers_index_ = needed > 0 && needed <= most;
  cache_bytes_ = grows_cache_
                     ? std::min({in_whole_steps(needed / 4), most_cache_growth, most - for_index})
                     : 0;
  // A deleted index can leave partly used pages of memory behind. The watermark falls only as the
  // resident memory does, so that a deletion never raises the alarm.
  const std::uint64_t still_used = usage.resident_bytes - std::min(usage.resident_bytes, base_ / 2);
  room_ = std::max(for_index + cache_bytes_, std::min({room_, most, in_whole_steps(still_used)}));
  // Reclaiming disk space can need two more copies of the index.
  is_index_large_ = needed > 0 && base_ > 0 && usage.index_bytes >= highest_ / 4 &&
                    base_ + (3 * usage.index_bytes) >= highest_;
}

}  // namespace warren::runtime
