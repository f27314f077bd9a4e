#include "broker/cluster/links/link_table.h"

#include <algorithm>
#include <utility>

namespace warren::cluster {

void LinkTable::on_sample(Sample sample, BootTime now) {
  own_ = std::move(sample);
  if (late_at_ <= now - slow_for) late_at_.reset();
  std::erase_if(reports_, [&](const auto& one) { return now - one.second.at > report_lifetime; });
  std::erase_if(links_, [this](const auto& one) { return !own_.peers.contains(one.first); });
  for (const NodeId node : own_.peers)
    update(node, links_[node], now);
  differs_since_ = is_outdone() == is_stranded_ ? never : std::min(differs_since_, now);
  if (now - stranded_after < differs_since_) return;
  is_stranded_ = !is_stranded_;
  differs_since_ = never;
}

void LinkTable::update(NodeId node, Link& link, BootTime now) const {
  const auto theirs = reports_.find(node);
  const bool is_lost = own_.missing.contains(node) ||
                       (theirs != reports_.end() && theirs->second.report.missing.contains(self_));
  link.lost_since = is_lost ? std::min(link.lost_since, now) : never;
  if (!is_lost) {
    if (link.is_down()) link.recent_outages = patience;
    link.is_connecting = false;
    link.outage.reset();
    if (now - link.witnessed_at >= probation) link.recent_outages = BootTime(0);
    return;
  }
  const auto reaches_it = [node](const auto& one) {
    return one.second.report.reached.contains(node);
  };
  if (now - link.lost_since >= time_to_reply && std::ranges::none_of(reports_, reaches_it))
    link = {.lost_since = link.lost_since};
}

// An outage is measured between two reports, so that an old report proves nothing.
void LinkTable::on_report(LinkReport report, BootTime now) {
  const NodeId from = report.node;
  const LinkReport& witness = (reports_[from] = {std::move(report), now}).report;
  for (auto& [node, link] : links_) {
    if (!link.is_lost() || !witness.reached.contains(node)) continue;
    // Lateness does not withdraw a verdict.
    if (!link.is_down())
      link.has_slow_end = late_at_ || (reports_.contains(node) && reports_[node].report.is_slow);
    const BootTime elapsed = link.outage ? now - link.witnessed_at : BootTime(0);
    link.witnessed_at = now;
    link.outage = link.outage.value_or(BootTime(0)) + elapsed;
    if (!link.is_excused()) link.recent_outages += elapsed;
  }
}

bool LinkTable::wants_reports() const {
  return std::ranges::any_of(
             links_, [](const auto& one) { return one.second.is_lost() || one.second.is_bad(); }) ||
         std::ranges::any_of(reports_,
                             [](const auto& one) { return !one.second.report.missing.empty(); });
}

bool LinkTable::is_deciding() const {
  return differs_since_ != never ||
         std::ranges::any_of(links_, [](const auto& one) { return one.second.is_pending(); });
}

LinkReport LinkTable::report() const {
  LinkReport report{.node = self_,
                    .missing = own_.missing,
                    .bad_links = static_cast<std::uint32_t>(bad_links().size()),
                    .has_lease = own_.has_lease,
                    .groups_led = own_.groups_led,
                    .groups_served = own_.is_drained ? 0 : groups_served(),
                    .is_stranded = is_stranded_,
                    .is_slow = late_at_.has_value()};
  for (const auto& [node, link] : links_)
    if (!link.is_lost()) report.reached.insert(node);
  return report;
}

std::vector<BadLink> LinkTable::bad_links() const {
  std::vector<BadLink> bad;
  for (const auto& [node, link] : links_)
    if (link.is_bad()) bad.push_back({node, link.is_down()});
  return bad;
}

LinkState LinkTable::state() const {
  LinkState state{.bad = bad_links()};
  for (const auto& [node, received] : reports_) {
    const LinkReport& report = received.report;
    if (report.is_stranded) state.stranded_peers.push_back(node);
    for (const auto& [other, unused] : reports_)
      if (report.bad_links != 0 && other != node && !report.reached.contains(other))
        state.between_peers.emplace_back(node, other);
  }
  return state;
}

// This node counts a link whose verdict is pending as working, and the others count theirs as lost.
// Two nodes therefore never rank each other above themselves.
LinkRanks LinkTable::ranks() const {
  LinkRanks ranks;
  LinkRank& own = ranks.of_node[self_] = {own_.has_lease, 0, bad_links().size()};
  for (const auto& [node, link] : links_)
    if (!link.is_lost() || link.is_pending()) ++own.reached_nodes;
  for (const auto& [node, received] : reports_) {
    const LinkReport& report = received.report;
    ranks.of_node[node] = {report.has_lease, report.reached.size(), report.bad_links};
  }
  const auto has_bad_link = [](const auto& one) { return one.second.bad_links != 0; };
  return std::ranges::any_of(ranks.of_node, has_bad_link) ? ranks : LinkRanks();
}

std::uint32_t LinkTable::groups_served() const {
  if (!own_.has_lease) return 0;
  std::uint32_t groups = own_.groups_led;
  for (const auto& [node, received] : reports_)
    if (links_.contains(node) && !links_.at(node).is_lost()) groups += received.report.groups_led;
  return groups;
}

// The comparison keeps the best nodes in service if none of them reaches all leaders.
bool LinkTable::is_outdone() const {
  const auto serves_more = [served = groups_served()](const auto& one) {
    return one.second.report.groups_served > served;
  };
  return std::ranges::any_of(links_, [](const auto& one) { return one.second.is_down(); }) &&
         std::ranges::any_of(reports_, serves_more);
}

}  // namespace warren::cluster
