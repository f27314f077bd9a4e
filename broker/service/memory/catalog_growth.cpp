#include "broker/service/memory/catalog_growth.h"

#include <concepts>
#include <variant>

namespace warren::service {

namespace {

template <typename Command>
bool adds_objects(const catalog::Snapshot& catalog, const Command& command) {
  if constexpr (std::same_as<Command, catalog::DeclareQueue>)
    return catalog.queue(command.vhost, command.name) == nullptr;
  else if constexpr (std::derived_from<Command, catalog::DeclareExchange>)
    return catalog.exchange(command.vhost, command.name) == nullptr;
  else if constexpr (std::same_as<Command, catalog::ChangeMqttSubscriptions>)
    return !command.added.empty();
  else
    return std::same_as<Command, catalog::Bind> ||
           std::same_as<Command, catalog::DeclareSuperStream> ||
           std::same_as<Command, catalog::CreateTopic> ||
           std::same_as<Command, catalog::ExtendTopic>;
}

}  // namespace

Result<void> check_catalog_growth(const MemoryBudget& memory, const catalog::Snapshot& catalog,
                                  const catalog::Command& command) {
  const auto adds = [&catalog](const auto& one) { return adds_objects(catalog, one); };
  if (!std::visit(adds, static_cast<const catalog::CommandVariant&>(command))) return {};
  return memory.check_growth("queues, topics, exchanges or bindings");
}

}  // namespace warren::service
