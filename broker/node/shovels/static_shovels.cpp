#include "broker/node/shovels/static_shovels.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>

#include "broker/catalog/level_4_features.h"
#include "broker/jobs/claim.h"
#include "broker/json/fields.h"
#include "broker/node/shovels/static_definition.h"
#include "broker/runtime/spawn.h"
#include "broker/shovel/claim_names.h"

namespace warren {

namespace {

// Changes to counters alone are written rarely, because each write changes the catalog.
constexpr Milliseconds static_counters_period{5000};

boost::json::object static_status_of(const shovel::Shovel& shovel) {
  boost::json::object status = shovel.status();
  if (shovel.is_finished()) status["state"] = "terminated";
  return status;
}

}  // namespace

StaticShovels::StaticShovels(runtime::Reactor& reactor, const config::Settings& settings,
                             const std::string& cluster_name, shovel::Shovel::LocalBroker local,
                             const std::shared_ptr<shovel::Budget>& budget)
    : reactor_(reactor), node_(settings.node_name) {
  // The operator wrote these URIs, so they may name any file.
  local.certificate_directory = "/";
  for (const auto& [name, term] : settings.static_shovels) {
    running_.push_back({shovel::static_claim_name(node_, name),
                        shovel::Shovel(reactor.io().get_executor(), {cluster_name, "", name},
                                       read_static_shovel(name, term).value(), local, budget)});
    runtime::spawn(reactor, running_.back().key, running_.back().shovel.run());
  }
}

void StaticShovels::report(const catalog::Snapshot& catalog, const jobs::Owner& self,
                           CatalogWriter& writer) {
  if (!catalog.allows(catalog::static_shovels_level)) return;
  remove_outdated(catalog, writer);
  for (Running& running : running_) {
    const auto* noted = catalog.parameters().find({"", catalog::internal_component, running.key});
    const jobs::Claim before = jobs::Claim::read(noted != nullptr ? noted->value : "");
    const jobs::Claim now{self, false, static_status_of(running.shovel)};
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
    writer.erase(noted->name);
  }
}

}  // namespace warren
