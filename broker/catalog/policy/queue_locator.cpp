#include "broker/catalog/policy/queue_locator.h"

#include <string>
#include <utility>

#include "broker/catalog/arguments.h"

namespace warren::catalog {

namespace {

// A partition is bound only after its declare, so it is recognized by its name, EXCHANGE-KEY.
std::string super_stream_of(const Snapshot& catalog, const DeclareQueue& command) {
  if (!is_stream(command.arguments)) return {};
  for (std::string_view name = command.name; name.contains('-');) {
    name = name.substr(0, name.rfind('-'));
    const ExchangeInfo* exchange = catalog.exchange(command.vhost, name);
    if (exchange != nullptr && find_argument(exchange->arguments, "x-super-stream") != nullptr)
      return exchange->name;
  }
  return {};
}

const Argument* locator_of(const Snapshot& catalog, const DeclareQueue& command) {
  const QueueInfo queue{
      .vhost = command.vhost, .name = command.name, .arguments = command.arguments};
  if (const PolicyInfo* policy = catalog.policies()->matching(queue).user)
    if (const Argument* key = find_argument(policy->definition, "queue-leader-locator")) return key;
  if (const Argument* own = find_argument(command.arguments, "x-queue-leader-locator")) return own;
  return find_argument(command.arguments, "x-queue-master-locator");
}

bool is_balanced_locator(std::string_view locator) {
  return locator == "balanced" || locator == "random" || locator == "least-leaders" ||
         locator == "min-masters";
}

}  // namespace

std::optional<PlacementRequest> locate_queue(const Snapshot& catalog, const DeclareQueue& command,
                                             DeclaringNode self) {
  if (!catalog.allows(spread_level) || !command.durable || command.exclusive) return std::nullopt;
  PlacementRequest request{.leader = command.hints.leader,
                           .led = command.hints.led,
                           .super_stream = super_stream_of(catalog, command)};
  const Argument* named = locator_of(catalog, command);
  const bool balanced = named != nullptr ? is_balanced_locator(named->value)
                                         : command.hints.balanced || !request.super_stream.empty();
  if (!request.leader && !balanced) {
    request.leader = self.id;
    request.led = std::move(self.led);
  }
  return request;
}

}  // namespace warren::catalog
