#include "broker/node/alarms/node_notices.h"

#include <fmt/format.h>

#include <set>
#include <string>

namespace warren {

std::vector<inspect::NodeNotice> find_notices(const config::Settings& settings,
                                              const std::vector<inspect::RevocationList>& lists) {
  std::vector<inspect::NodeNotice> notices;
  notices.reserve(settings.unknown_keys.size() + lists.size());
  for (const config::UnknownKey& key : settings.unknown_keys)
    notices.push_back({settings.node_name, "unknown_setting",
                       fmt::format("{}{} is not a setting, and is ignored. The nearest is {}",
                                   key.place, key.name, key.nearest),
                       "Correct or remove it, and restart the node"});
  std::set<std::string> seen;  // listeners may share files
  for (const inspect::RevocationList& list : lists)
    if (list.is_due && seen.insert(list.state).second)
      notices.push_back({settings.node_name, "expiring_crl", list.state,
                         "Replace the file with a current list from that CA. The node reloads it "
                         "without a restart"});
  return notices;
}

std::vector<inspect::NodeNotice> with_cleaner_notice(std::vector<inspect::NodeNotice> notices,
                                                     const config::Settings& settings,
                                                     const metrics::CleanerReading& cleaner) {
  if (cleaner.stuck_streams == 0) return notices;
  const std::string others = cleaner.stuck_streams == 1
                                 ? ""
                                 : fmt::format(". {} streams are stuck", cleaner.stuck_streams);
  notices.push_back(
      {settings.node_name, "cleaner_stuck", cleaner.problem + others,
       "Resolve that, or the topic keeps growing. The cleaner tries again by itself"});
  return notices;
}

std::vector<inspect::NodeNotice> with_link_notices(std::vector<inspect::NodeNotice> notices,
                                                   const config::Settings& settings,
                                                   const cluster::NodeStatus& status) {
  const cluster::LinkState links = status.links();
  for (const cluster::BadLink link : links.bad)
    notices.push_back(
        {settings.node_name, "broken_link",
         fmt::format("the link between {} and {} {}, although other nodes reach both{}",
                     settings.node_name, status.name_of(link.to),
                     link.is_down ? "is down" : "has failed recently",
                     status.is_stranded ? ". The first has closed its client connections" : ""),
         "Check the routes and firewalls between the two for the cluster port, in both "
         "directions. Until then, stop no other node, and expect that the clients of one cannot "
         "use the exclusive and transient queues of the other"});
  return notices;
}

std::vector<inspect::NodeNotice> rate_notices(const std::string& node,
                                              const metrics::PublishRates& rates) {
  using enum metrics::Used;
  std::vector<inspect::NodeNotice> notices;
  for (const auto& [what, owner, demand] : rates.demands()) {
    if (demand != metrics::PublishRates::unbounded) continue;
    const bool is_of_user = what == messages_of_user || what == bytes_of_user;
    const bool counts_bytes = what == bytes_of_vhost || what == bytes_of_user;
    notices.push_back(
        {node, "publishers_slowed",
         fmt::format("publishers of {} '{}' wait for its limit on {} a second",
                     is_of_user ? "user" : "vhost", owner, counts_bytes ? "bytes" : "messages"),
         "If that is not intended, raise the limit, or make its applications publish less"});
  }
  return notices;
}

std::vector<inspect::NodeNotice> index_notices(const std::string& node,
                                               const runtime::GrowingWatermark& watermark,
                                               std::uint64_t index_bytes) {
  if (!watermark.is_index_large()) return {};
  const bool is_fixed = watermark.is_fixed();
  return {{node, "index_large",
           fmt::format("the index of stored messages takes {} MiB, and the memory watermark, at "
                       "which publishers are blocked, {} {} MiB",
                       index_bytes >> 20, is_fixed ? "is set to" : "cannot grow beyond",
                       watermark.highest() >> 20),
           fmt::format("{}, consume backlogs, or shorten the retention of streams and topics",
                       is_fixed ? "Raise vm_memory_high_watermark or return to its default"
                                : "Give the node more memory")}};
}

std::vector<inspect::NodeNotice> restriction_notices(const std::string& node,
                                                     const service::Holdings& holdings,
                                                     const service::Restrictions& restrictions) {
  std::vector<inspect::NodeNotice> notices;
  const auto add = [&](const std::string& problem, const std::string& remedy) {
    notices.push_back({node, "tenant_restricted", "memory is close to a watermark, and " + problem,
                       remedy + ", or raise vm_memory_high_watermark"});
  };
  for (const auto& [tenant, cap] : restrictions.prefetch_caps)
    add(fmt::format("user '{}' in vhost '{}' holds {} unacknowledged messages, so each of its "
                    "consumers gets no more until it holds fewer than {}",
                    tenant.user, tenant.vhost, holdings.clients.at(tenant).unacknowledged, cap),
        "Make its consumers acknowledge and set a prefetch count, close their connections");
  for (const service::Tenant& tenant : restrictions.refused_clients)
    add(fmt::format("the {} connections of user '{}' in vhost '{}' hold about {} MiB, so it gets "
                    "no new connections, channels or consumers",
                    holdings.clients.at(tenant).connections, tenant.user, tenant.vhost,
                    holdings.clients.at(tenant).bytes >> 20),
        "Close those that its applications have leaked");
  for (const std::string& vhost : restrictions.refused_definitions)
    add(fmt::format("the queues, topics, exchanges and bindings of vhost '{}' take about {} MiB, "
                    "so it gets no new ones",
                    vhost, holdings.definition_bytes.at(vhost) >> 20),
        "Delete those that its applications have leaked");
  for (const std::string& vhost : restrictions.slowed_vhosts)
    add(fmt::format("the index of the messages in vhost '{}' takes {} MiB, so its publishers are "
                    "slowed to {} messages a second",
                    vhost, holdings.index_bytes.at(vhost) >> 20,
                    service::Restrictions::slowed_messages_per_s),
        "Consume or purge its queues, shorten the retention of its streams");
  return notices;
}

}  // namespace warren
