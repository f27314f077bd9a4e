#include "broker/node/shovels/static_shovels.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <utility>

#include "broker/catalog/restored_cluster.h"
#include "broker/jobs/claim.h"
#include "broker/json/fields.h"
#include "broker/node/shovels/static_definition.h"
#include "broker/runtime/spawn.h"
#include "broker/shovel/claim_names.h"

namespace warren {

namespace {

// Changes to counters alone are written rarely, because each write changes the catalog.
constexpr Milliseconds static_counters_period{5000};

}  // namespace

StaticShovels::StaticShovels(runtime::Reactor& reactor, const config::Settings& settings,
                             const catalog::Snapshot& catalog, shovel::Shovel::LocalBroker local)
    : reactor_(reactor), node_(settings.node_name), local_(std::move(local)) {
  // The operator wrote these URIs, so they may name any file.
  local_.certificate_directory = "/";
  for (const auto& [name, term] : settings.static_shovels) {
    const std::string key = shovel::static_claim_name(node_, name);
    running_.push_back({key,
                        {catalog.cluster_name(), "", name},
                        read_static_shovel(name, term).value(),
                        StoredPosition(key)});
    running_.back().position.follow(catalog);
    start(running_.back(), catalog);
  }
}

boost::json::object StaticShovels::status_of(const Running& running) {
  if (running.shovel) {
    boost::json::object status = running.shovel->status();
    if (running.shovel->is_finished()) status["state"] = "terminated";
    return status;
  }
  boost::json::object status{{"state", "paused"}, {"reason", catalog::paused_links_reason}};
  const shovel::Definition& ends = running.definition;
  shovel::describe_end(status, "src", ends.source, ends.source.uris.front());
  shovel::describe_end(status, "dest", ends.destination, ends.destination.uris.front());
  return status;
}

void StaticShovels::start(Running& running, const catalog::Snapshot& catalog) {
  if (catalog::are_links_paused(catalog)) return;
  running.shovel.emplace(reactor_.io().get_executor(), running.identity, running.definition, local_,
                         running.position.shared());
  runtime::spawn(reactor_, running.key, running.shovel->run());
}

void StaticShovels::leave(CatalogWriter& writer) {
  for (Running& running : std::exchange(running_, {})) {
    running.position.follow(*writer.catalog());
    running.position.save(writer);
  }
}

void StaticShovels::report(const catalog::Snapshot& catalog, const jobs::Owner& self,
                           CatalogWriter& writer) {
  // Nodes with the archived names may yet join a restored cluster, and need their positions.
  if (!catalog::are_links_paused(catalog)) remove_outdated(catalog, writer);
  for (Running& running : running_) {
    if (running.position.follow(*writer.catalog()) || !running.shovel) start(running, catalog);
    running.position.save(writer);
    const auto* noted = catalog.parameters().find({"", catalog::internal_component, running.key});
    const jobs::Claim before = jobs::Claim::read(noted != nullptr ? noted->value : "");
    const jobs::Claim now{self, false, status_of(running)};
    const bool has_same_state =
        before.owner == self &&
        json_util::text_at(before.status, "state") == json_util::text_at(now.status, "state");
    if (has_same_state &&
        (before.status == now.status || reactor_.now() < running.reported + static_counters_period))
      continue;
    running.reported = reactor_.now();
    writer.write(running.key,
                 catalog::PutParameter{"", catalog::internal_component, running.key, now.text()});
  }
}

void StaticShovels::remove_outdated(const catalog::Snapshot& catalog, CatalogWriter& writer) {
  if (std::exchange(checked_, catalog.index()) == catalog.index()) return;
  for (const catalog::ParameterInfo* noted : catalog.parameters().all()) {
    if (noted->component != catalog::internal_component ||
        !noted->name.starts_with(shovel::static_claim_prefix))
      continue;
    const std::string node = jobs::Claim::read(noted->value).owner.node;
    const bool is_current = node == node_
                                ? std::ranges::count(running_, noted->name, &Running::key) != 0
                                : catalog.node(node) != nullptr;
    if (is_current) continue;
    checked_ = {};
    // The status goes last, so that a failure is repeated.
    const std::string position = shovel::position_name(noted->name);
    const bool has_position =
        catalog.parameters().find({"", catalog::internal_component, position}) != nullptr;
    writer.erase(has_position ? position : noted->name);
  }
}

}  // namespace warren
