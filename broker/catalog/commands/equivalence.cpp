#include "broker/catalog/commands/equivalence.h"

#include <string>

#include "broker/catalog/arguments.h"
#include "broker/catalog/names.h"
#include "broker/catalog/policy/cache_size.h"

namespace warren::catalog {

namespace {

const char* flag_text(bool value) {
  return value ? "'true'" : "'false'";
}

// Erlang prints an atom that is no plain word in quotes. Only types of a command of their own have
// them here: outcomes are replicated, and the others have been answered without by older builds.
std::string quoted(const std::string& type) {
  const auto known = routing::exchange_type_of(type);
  return known && *known > routing::ExchangeType::delayed ? "''" + type + "''" : "'" + type + "'";
}

}  // namespace

Result<void> check_equivalent(const QueueInfo& current, const DeclareQueue& received, Level level) {
  const bool mine = current.owned_by(received.node, received.incarnation, received.owner);
  if (current.exclusive != received.exclusive || (current.exclusive && !mine))
    return std::unexpected(queue_locked(current.name, current.vhost));
  const std::string resource = queue_resource(current.name, current.vhost);
  const bool durable = received.durable && !received.exclusive;
  if (current.durable != durable)
    return std::unexpected(
        inequivalent_argument("durable", resource, flag_text(durable), flag_text(current.durable)));
  if (current.auto_delete != received.auto_delete)
    return std::unexpected(inequivalent_argument(
        "auto_delete", resource, flag_text(received.auto_delete), flag_text(current.auto_delete)));
  return check_equivalent_queue_arguments(
      current.arguments, with_equivalent_cache_size(current, received.arguments, level), resource);
}

Result<void> check_equivalent(const ExchangeInfo& current, const DeclareExchange& received) {
  const std::string resource = exchange_resource(current.name, current.vhost);
  if (current.type != received.type)
    return std::unexpected(
        inequivalent_argument("type", resource, quoted(received.type), quoted(current.type)));
  const struct {
    const char* name;
    bool current, received;
  } flags[] = {{"durable", current.durable, received.durable},
               {"auto_delete", current.auto_delete, received.auto_delete},
               {"internal", current.internal, received.internal}};
  for (const auto& flag : flags) {
    if (flag.current != flag.received)
      return std::unexpected(inequivalent_argument(flag.name, resource, flag_text(flag.received),
                                                   flag_text(flag.current)));
  }
  if (routing::exchange_type_of(current.type) == routing::ExchangeType::federation_upstream)
    if (auto same = check_equivalent_argument(routing::max_hops_argument, current.arguments,
                                              received.arguments, resource);
        !same)
      return same;
  return check_equivalent_argument("alternate-exchange", current.arguments, received.arguments,
                                   resource);
}

}  // namespace warren::catalog
