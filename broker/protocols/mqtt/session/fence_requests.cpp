#include "broker/protocols/mqtt/session/fence_requests.h"

#include <algorithm>
#include <utility>

namespace warren::mqtt {

namespace {

// The pause doubles with each unanswered command, up to 320 ms.
constexpr Milliseconds fence_request_pause{5};
constexpr unsigned max_fence_pause_doublings = 6;

}  // namespace

BootTime FenceRequests::send_if_due(service::Definitions& definitions, BootTime now) {
  if (unsent_.empty()) return BootTime(0);
  const BootTime due =
      sent_at_ + fence_request_pause * (1 << std::min(unanswered_, max_fence_pause_doublings));
  if (now < due) return due - now;
  sent_at_ = now;
  ++unanswered_;
  definitions.define(
      catalog::ChangeMqttFences{.added = std::exchange(unsent_, {})},
      [self = shared_from_this()](const Result<catalog::Outcome>&) { --self->unanswered_; });
  return BootTime(0);
}

}  // namespace warren::mqtt
