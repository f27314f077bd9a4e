// SubscribeBarrier: decides whether a client's next PUBLISH waits for pending filters. It limits
// the total wait, so that frequent subscribers cannot throttle a publisher. Owned by Publishing;
// lives on its reactor.
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>
#include <utility>

#include "broker/protocols/mqtt/pending_filters.h"
#include "broker/service/callback_guard.h"

namespace warren::mqtt {

class SubscribeBarrier {
 public:
  SubscribeBarrier(PendingFilters& pending, std::function<void()> on_ready)
      : pending_(pending), on_ready_(std::move(on_ready)) {}

  bool is_waiting() const { return awaited_filters_ > 0; }
  // If true, offer the publish again after `on_ready`. It then passes, even if other filters have
  // become pending. REQUIRES: not is_waiting().
  bool must_wait(std::string_view vhost, std::string_view topic) {
    return !std::exchange(has_waited_, false) && !pending_.empty() && begin_wait(vhost, topic);
  }
  // Ends the current wait without calling `on_ready`, and lets all later publishes pass.
  void disable() {
    guard_.cut();
    awaited_filters_ = 0;
  }

 private:
  bool begin_wait(std::string_view vhost, std::string_view topic);
  void end_wait(BootTime began);

  PendingFilters& pending_;
  const std::function<void()> on_ready_;
  BootTime budget_full_at_{0};
  std::size_t awaited_filters_ = 0;
  bool has_waited_ = false;
  service::CallbackGuard guard_;
};

}  // namespace warren::mqtt
