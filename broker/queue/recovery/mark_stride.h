// MarkStride: how far ahead of the deliveries a dispatch mark is requested. At most one stride can
// be delivered per commit, but a failover may flag one stride as redelivered needlessly. So it
// doubles when consumers wait for a mark, and halves for each second in which they do not.
// Owned by a LevelCursor; pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/queue/dispatch/dispatcher_config.h"

namespace warren::queue {

class MarkStride {
 public:
  std::uint64_t messages(const DispatcherConfig& config, BootTime now) const {
    return std::max(decayed(now), config.mark_stride);
  }

  // A consumer with credit waits for a mark above `committed`. Each mark counts once.
  void on_wait(Ordinal committed, const DispatcherConfig& config, BootTime now) {
    if (messages_ != 0 && committed == waited_above_) return;
    messages_ = std::clamp(2 * decayed(now), config.mark_stride, config.max_mark_stride);
    waited_above_ = committed;
    waited_at_ = now;
  }

 private:
  std::uint64_t decayed(BootTime now) const {
    const std::int64_t seconds = (now - waited_at_) / std::chrono::seconds(1);
    return messages_ >> std::clamp<std::int64_t>(seconds, 0, 63);
  }

  std::uint64_t messages_ = 0;  // at the last wait; 0 before the first
  Ordinal waited_above_;
  BootTime waited_at_{0};
};

}  // namespace warren::queue
