#include "broker/shovel/transfer/retry_schedule.h"

#include <algorithm>

namespace warren::shovel {

std::size_t RetrySchedule::due(Time now, std::size_t refused) {
  if (!paused_until_ && left_ == refused) {
    pause_ = first_pause;
    batch_ = one_by_one_ ? 1 : std::min(2 * batch_, refused);
    return batch_;
  }
  if (!paused_until_) {
    paused_until_ = now + pause_;
    pause_ = std::min(pause_ < max_doubled_pause ? 2 * pause_ : pause_ + pause_ / 4, max_pause_);
  }
  if (now < *paused_until_) return 0;
  paused_until_.reset();
  batch_ = 1;
  return batch_;
}

void RetrySchedule::isolate(std::size_t refused) {
  one_by_one_ = true;
  left_ = refused;
  paused_until_.reset();
}

}  // namespace warren::shovel
