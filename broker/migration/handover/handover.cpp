#include "broker/migration/handover/handover.h"

#include <algorithm>
#include <utility>

#include "broker/federation/upstream.h"
#include "broker/migration/clients.h"
#include "broker/shovel/definition.h"

namespace warren::migration {

Outcome<HandoverPlan> plan_handover(const HandoverSide& source, const HandoverSide& destination,
                                    const std::vector<std::string>& vhosts) {
  Checkpoint checkpoint(destination.api, source.inventory.cluster,
                        destination.inventory.definitions);
  const HandoverContext context{source,
                                destination,
                                {vhosts.begin(), vhosts.end()},
                                checkpoint.cut_over(),
                                {.keep_going = [] { return true; }}};
  FederationHandover links(context, checkpoint);
  links.load_policies(items_of(member(source.inventory.definitions, "policies")));
  HandoverPlan plan;
  Outcome<> done;
  for (const std::string& vhost : vhosts)
    if (done) done = links.add_to_plan(vhost, plan);
  if (done) done = ShovelHandover(context).add_to_plan(plan);
  if (!done) return std::unexpected(done.error());
  if (!plan.source_changes.empty())
    plan.notes.emplace_back(
        "Whether links and shovels can connect from the destination is known only at the cutover. "
        "If one cannot, it stays at the source.");
  return plan;
}

Handover::Handover(const HandoverSide& source, const HandoverSide& destination,
                   Checkpoint& checkpoint, HandoverReporter reporter)
    : context_{source, destination, {}, checkpoint.cut_over(), std::move(reporter)},
      links_(context_, checkpoint) {}

void Handover::take_parameters(json::object& definitions) {
  if (context_.vhosts.empty())
    for (const json::value& vhost : items_of(member(definitions, "vhosts")))
      context_.vhosts.insert(text_at(vhost, "name"));
  json::array& parameters = definitions.at("parameters").get_array();
  links_.load_policies(items_of(member(definitions, "policies")));
  shovels_.load_parameters(parameters);
  const BrokerInventory& destination = context_.destination.inventory;
  const auto is_taken = [&](const json::value& row) {
    const std::string component = text_at(row, "component");
    // Storing a set again restarts RabbitMQ's links, which then delete their backlog.
    if (component == federation::upstream_set_component && destination.is_rabbitmq())
      return std::ranges::count(items_of(member(destination.definitions, "parameters")), row) > 0;
    return component == shovel::component || links_.transfers(row);
  };
  parameters.erase(std::remove_if(parameters.begin(), parameters.end(), is_taken),
                   parameters.end());
}

Outcome<> Handover::cut_over() {
  Outcome<> done = prepare();
  for (const std::string& vhost : context_.vhosts)
    if (done && context_.reporter.keep_going())
      done = links_.run(vhost, shovels_.publisher_obstacle(vhost));
  return done ? shovels_.run() : done;
}

Outcome<bool> Handover::finish(bool source_has_clients) {
  Outcome<std::set<std::string>> busy_vhosts = links_.finish();
  if (!busy_vhosts) return std::unexpected(busy_vhosts.error());
  if (source_has_clients) busy_vhosts->insert(context_.vhosts.begin(), context_.vhosts.end());
  // The caller does not watch the vhosts of earlier migrations, which a shovel may read too.
  for (const std::string& vhost : context_.cut_over) {
    if (context_.vhosts.contains(vhost) || !shovels_.has_started_any()) continue;
    const Outcome<Clients> clients = list_clients(context_.source.api, {vhost}, own_clients());
    if (!clients) return std::unexpected(clients.error());
    if (clients->count(0) > 0) busy_vhosts->insert(vhost);
  }
  return shovels_.finish(*std::move(busy_vhosts));
}

}  // namespace warren::migration
