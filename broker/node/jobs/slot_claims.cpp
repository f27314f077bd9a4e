#include "broker/node/jobs/slot_claims.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/catalog/level_4_features.h"

namespace warren {

namespace {

constexpr char link_slots_parameter[] = "federation/slots";

}  // namespace

jobs::Slots SlotClaims::decide(const catalog::Snapshot& catalog,
                               const std::optional<JobLease>& lease, bool has_jobs, BootTime now) {
  const auto* stored =
      catalog.parameters().find({"", catalog::internal_component, link_slots_parameter});
  if (stored != nullptr && stored->value != text_) {
    text_ = stored->value;
    table_ = jobs::SlotTable::read(text_);
  }
  proposal_.reset();
  if (!catalog.allows(catalog::federation_level) || (stored == nullptr && !has_jobs)) return {};
  if (!lease) {
    leads_since_.reset();
    // A node with a stalled disk has no lease, but is neither silent nor dead.
    if (table_.member(self_) != nullptr && now >= had_lease_at_ + lease_expired_after_)
      proposal_ = holder_.decide(table_, {.self = self_, .wants_jobs = false}).proposal;
    return {};
  }
  self_ = lease->self;
  had_lease_at_ = now;
  jobs::SlotHolder::Decision decision = holder_.decide(table_, facts(catalog, *lease, now));
  proposal_ = std::move(decision.proposal);
  return decision.running;
}

// A write is answered only when a frozen node's lease has expired. The next one does not wait for
// that, because the key has the revision.
void SlotClaims::write_proposal() {
  if (!proposal_) return;
  writer_.write(fmt::format("{}/{}", link_slots_parameter, proposal_->revision),
                catalog::PutParameter{"", catalog::internal_component, link_slots_parameter,
                                      proposal_->text(), text_});
}

std::vector<jobs::Owner> SlotClaims::silent_nodes(const catalog::Snapshot& catalog) const {
  std::vector<jobs::Owner> silent;
  for (const auto& unheard : wire_.unheard_nodes())
    if (const catalog::NodeInfo* node = catalog.node(NodeId(unheard.node));
        node != nullptr && Milliseconds(unheard.silence_ms) >= lease_expired_after_)
      silent.push_back({node->name, node->incarnation.value});
  return silent;
}

jobs::SlotHolder::Facts SlotClaims::facts(const catalog::Snapshot& catalog, const JobLease& lease,
                                          BootTime now) {
  jobs::SlotHolder::Facts facts{lease.self, lease.number, !lease.is_drained};
  catalog.for_each_node([&](const catalog::NodeInfo& node) {
    if (node.name == lease.self.node)
      facts.wants_jobs = facts.wants_jobs && !node.leaving;
    else if (!node.away() && !node.drained() && !node.leaving)
      facts.candidates.push_back({node.name, node.incarnation.value});
  });
  // Only the catalog's leader grants leases, so only it can conclude from silence that a node has
  // none. It must wait until the leases of its predecessor have expired too.
  if (std::ranges::count(status_.led(), catalog_group_id) == 0)
    leads_since_.reset();
  else if (!leads_since_)
    leads_since_ = now;
  if (leads_since_ && now >= *leads_since_ + lease_expired_after_)
    facts.gone = silent_nodes(catalog);
  for (const jobs::SlotTable::Member& member : table_.members)
    if (!is_alive(catalog, member.owner)) facts.gone.push_back(member.owner);
  return facts;
}

}  // namespace warren
