#include "broker/inspect/ages/age_limits.h"

#include <algorithm>

#include "broker/catalog/arguments.h"

namespace warren::inspect {

Milliseconds AgeLimits::stuck_after(Milliseconds consumer_timeout) const {
  if (consumer_timeout <= default_consumer_timeout) return stuck_consumer;
  return std::max(stuck_consumer, consumer_timeout / 2);
}

bool AgeLimits::watches(const catalog::QueueInfo& queue) const {
  return !queue.hidden() && !queue.pause && !catalog::is_stream(queue.arguments) &&
         !(ignored_queues && ignored_queues->found_in(queue.name));
}

bool AgeLimits::watches_backlog(const catalog::QueueInfo& queue, std::uint64_t consumers) const {
  const auto begins_name = [&](const std::string& one) { return queue.name.starts_with(one); };
  return (consumers > 0 || std::ranges::none_of(subscription_prefixes, begins_name)) &&
         watches(queue);
}

}  // namespace warren::inspect
