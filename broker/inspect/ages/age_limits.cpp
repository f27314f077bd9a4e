#include "broker/inspect/ages/age_limits.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "broker/catalog/arguments.h"
#include "broker/catalog/jms/subscription_filter.h"
#include "broker/catalog/mqtt/mqtt_bindings.h"

namespace warren::inspect {

namespace {

// Such a queue exists to keep messages while its client is offline.
bool is_subscription_queue(std::string_view name) {
  static constexpr auto prefixes = std::to_array<std::string_view>(
      {catalog::mqtt_queue_prefix, catalog::durable_subscription_prefix, "stomp-subscription-"});
  return std::ranges::any_of(prefixes,
                             [name](std::string_view prefix) { return name.starts_with(prefix); });
}

}  // namespace

Milliseconds AgeLimits::stuck_after(Milliseconds consumer_timeout) const {
  if (consumer_timeout <= default_consumer_timeout) return stuck_consumer;
  return std::max(stuck_consumer, consumer_timeout / 2);
}

bool AgeLimits::watches(const catalog::QueueInfo& queue) const {
  return !queue.hidden() && !queue.pause && !catalog::is_stream(queue.arguments) &&
         !(ignored_queues && ignored_queues->found_in(queue.name));
}

bool AgeLimits::watches_backlog(const catalog::QueueInfo& queue, std::uint64_t consumers) const {
  return (consumers > 0 || !is_subscription_queue(queue.name)) && watches(queue);
}

}  // namespace warren::inspect
