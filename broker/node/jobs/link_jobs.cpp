#include "broker/node/jobs/link_jobs.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "broker/auth/public_cluster_id.h"
#include "broker/catalog/restored_cluster.h"
#include "broker/node/jobs/link_listing.h"
#include "broker/runtime/log.h"
#include "broker/runtime/spawn.h"

namespace warren {

namespace {

// Links share their connections, so this only keeps one poll short.
constexpr std::size_t max_link_starts_per_poll = 128;

}  // namespace

LinkJobs::LinkJobs(const Parts& parts, federation::LinkContext context)
    : parts_(parts),
      context_(std::move(context)),
      claims_(parts.status, parts.wire, parts.writer, parts.settings.routing_lease),
      records_(std::make_shared<LinkRecords>(parts.reactor, parts.writer, table_.links())) {
  context_.save_record = std::bind_front(&LinkRecords::save, std::weak_ptr(records_));
}

// Without a lease the node runs nothing, but still follows the catalog, in order to list links.
void LinkJobs::poll() {
  const std::optional<JobLease> lease = current_lease();
  follow(parts_.status.catalog());
  set_slots(claims_.decide(*catalog_, lease, has_jobs(), parts_.reactor.now()));
  claims_.write_proposal();
  // A cleanup would delete a queue that the archived cluster may still use.
  if (are_all_paused_) return;
  start_links();
  records_->poll(slots_, context_);
}

// If the write fails, the others take the slots once this node has stopped.
void LinkJobs::leave() {
  std::optional<JobLease> lease = current_lease();
  if (lease) lease->is_drained = true;
  set_slots({});
  claims_.decide(*parts_.status.catalog(), lease, false, parts_.reactor.now());
  claims_.write_proposal();
}

std::optional<JobLease> LinkJobs::current_lease() const {
  return JobLease::of(parts_.status, parts_.settings.node_name, parts_.reactor.now());
}

void LinkJobs::follow(std::shared_ptr<const catalog::Snapshot> catalog) {
  if (catalog == catalog_) return;
  const auto before = std::exchange(catalog_, std::move(catalog));
  are_all_paused_ = catalog::are_links_paused(*catalog_);
  records_->follow(catalog_->parameters());
  for (const std::string& key : table_.update(catalog_)) {
    replace(key);
    records_->on_link_changed(key);
  }
  // Links recognise their own cluster in the hops of messages.
  if (context_.cluster_name != catalog_->cluster_name()) {
    context_.cluster_name = catalog_->cluster_name();
    context_.cluster_id = auth::public_cluster_id(*catalog_);
    for (const auto& [key, spec] : table_.links())
      replace(key);
    records_->review_all();
  }
  if (!exchange_links_.empty())
    tell_bindings(catalog::changes_between(*before, *catalog_).bindings, exchange_links_);
}

void LinkJobs::set_slots(const jobs::Slots& slots) {
  const jobs::Slots changed = std::exchange(slots_, slots) ^ slots;
  if (changed.none()) return;
  const std::size_t before = owned_.size();
  for (const auto& [key, spec] : table_.links())
    if (changed[jobs::slot_of(key)]) replace(key);
  records_->review_all();
  if (owned_.size() != before)
    runtime::log_info("this node owns {} of {} federation links", owned_.size(),
                      table_.links().size());
}

// Stops the link, and schedules a new one if it is still defined and in this node's slots.
void LinkJobs::replace(const std::string& key) {
  if (const auto old = owned_.extract(key)) {
    const auto [first, last] = exchange_links_.equal_range(old.mapped().exchange);
    const auto listed = std::find_if(
        first, last, [&](const auto& one) { return one.second == old.mapped().link.get(); });
    if (listed != last) exchange_links_.erase(listed);
    to_start_.erase(key);
  }
  const auto defined = table_.links().find(key);
  if (defined == table_.links().end() || !slots_[jobs::slot_of(key)]) return;
  owned_[key].since_ms = parts_.reactor.wall_ms();
  const federation::Upstream& upstream = defined->second.upstream;
  if (!upstream.paused && upstream.error.empty()) to_start_.insert(key);
}

void LinkJobs::start_links() {
  std::vector<federation::Link*> started;
  std::multimap<ExchangeName, federation::Link*> exchange_links;
  while (!to_start_.empty() && started.size() < max_link_starts_per_poll) {
    const std::string key = std::move(to_start_.extract(to_start_.begin()).value());
    const federation::LinkSpec& spec = table_.links().at(key);
    Owned& owned = owned_.at(key);
    federation::LinkContext context = context_;
    if (spec.kind == federation::LinkKind::exchange) {
      context.record = records_->book().record_for(spec, context.cluster_name);
      context.inherits_queue = records_->book().inherits_queue(spec);
      owned.link = federation::make_exchange_link(spec, std::move(context));
      owned.exchange = {spec.vhost, spec.name};
      exchange_links.emplace(owned.exchange, owned.link.get());
    } else {
      owned.link = federation::make_queue_link(spec, std::move(context));
    }
    started.push_back(owned.link.get());
  }
  if (!exchange_links.empty()) {
    std::vector<catalog::Change<catalog::BindingInfo>> bindings;
    const auto add = [&](const catalog::BindingInfo& one) { bindings.push_back({nullptr, &one}); };
    for (auto link = exchange_links.begin(); link != exchange_links.end();
         link = exchange_links.upper_bound(link->first))
      catalog_->visit_bindings(add, link->first.first, link->first.second);
    tell_bindings(bindings, exchange_links);
    exchange_links_.merge(exchange_links);
  }
  for (federation::Link* link : started)
    runtime::spawn(parts_.reactor, "federation link", link->run());
}

void LinkJobs::tell_bindings(const std::vector<catalog::Change<catalog::BindingInfo>>& changes,
                             const std::multimap<ExchangeName, federation::Link*>& links) {
  std::map<ExchangeName, std::vector<catalog::Change<catalog::BindingInfo>>> by_source;
  for (const auto& change : changes)
    if (ExchangeName source{change.item().vhost, change.item().source}; links.contains(source))
      by_source[std::move(source)].push_back(change);
  for (const auto& [source, of_source] : by_source)
    for (auto [link, last] = links.equal_range(source); link != last; ++link)
      link->second->on_bindings(of_source);
}

std::vector<inspect::FederationLink> LinkJobs::owned_links(const std::string& vhost) {
  poll();
  std::vector<inspect::FederationLink> rows;
  for (const auto& [key, owned] : owned_) {
    const federation::LinkSpec& spec = table_.links().at(key);
    if (!vhost.empty() && spec.vhost != vhost) continue;
    rows.push_back(link_row(
        spec, parts_.settings.node_name,
        owned.link ? owned.link->status() : federation::LinkStatus{.since_ms = owned.since_ms},
        are_all_paused_));
  }
  return rows;
}

std::vector<inspect::FederationLink> LinkJobs::all_links(
    const std::string& vhost, std::vector<inspect::FederationLink> reported) {
  poll();
  std::ranges::sort(reported, {}, &inspect::FederationLink::id);
  const std::vector<jobs::Owner> silent = claims_.silent_nodes(*catalog_);
  const bool has_lease = current_lease().has_value();
  std::vector<inspect::FederationLink> rows;
  for (const auto& [key, spec] : table_.links()) {
    if (!vhost.empty() && spec.vhost != vhost) continue;
    const std::string id = spec.id();
    if (const auto row = std::ranges::lower_bound(reported, id, {}, &inspect::FederationLink::id);
        row != reported.end() && row->id == id) {
      rows.push_back(*row);
      continue;
    }
    const jobs::SlotTable::Member* holder = claims_.table().holder_of(jobs::slot_of(key));
    federation::LinkStatus status{.state = federation::LinkState::error};
    if (!has_lease)
      status.reason = fmt::format(
          "no node reports this link, and node {} cannot reach a quorum. Check the other nodes",
          parts_.settings.node_name);
    else if (claims_.table().revision != 0 && holder == nullptr)
      status.reason = "no node can run this link, because all are drained. Revive one";
    else if (holder != nullptr && std::ranges::count(silent, holder->owner) != 0)
      status.reason = fmt::format("its node {} does not answer", holder->owner.node);
    else
      status.state = federation::LinkState::starting;
    rows.push_back(link_row(spec,
                            holder != nullptr ? holder->owner.node : parts_.settings.node_name,
                            std::move(status), are_all_paused_));
  }
  return rows;
}

bool LinkJobs::restart_link(const std::string& vhost, const std::string& id) {
  poll();
  for (const auto& [key, spec] : table_.links()) {
    if ((!vhost.empty() && spec.vhost != vhost) || spec.id() != id) continue;
    replace(key);
    return true;
  }
  return false;
}

}  // namespace warren
