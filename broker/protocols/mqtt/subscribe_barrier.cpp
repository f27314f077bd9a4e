#include "broker/protocols/mqtt/subscribe_barrier.h"

#include <algorithm>

namespace warren::mqtt {

namespace {

// The budget for waiting is a token bucket that holds max_pending_time. Refilling takes this many
// times as long as spending.
constexpr int wait_refill_factor = 20;

}  // namespace

bool SubscribeBarrier::begin_wait(std::string_view vhost, std::string_view topic) {
  if (guard_.is_cut() || !pending_.matches(vhost, topic)) return false;
  const BootTime now = pending_.reactor().now();
  if (budget_full_at_ - now >= wait_refill_factor * max_pending_time) return false;
  awaited_filters_ = pending_.watch(vhost, topic, guard_.guard([this, now] {
    if (--awaited_filters_ == 0) end_wait(now);
  }));
  return true;
}

void SubscribeBarrier::end_wait(BootTime began) {
  const BootTime waited = pending_.reactor().now() - began;
  budget_full_at_ = std::max(budget_full_at_, began) + wait_refill_factor * waited;
  has_waited_ = true;
  on_ready_();
}

}  // namespace warren::mqtt
