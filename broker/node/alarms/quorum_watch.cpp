#include "broker/node/alarms/quorum_watch.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <string>
#include <vector>

#include "broker/cluster/placement/quorum_report.h"
#include "broker/cluster/placement/replica_inventory.h"
#include "broker/runtime/log.h"
#include "broker/runtime/system_clock.h"

namespace warren {

namespace {

using Alarm = cluster::NodeStatus::Alarm;

// Longer than an election, and longer than a replica inventory may take.
constexpr Milliseconds quorum_check_period{5000};
constexpr Milliseconds log_every{30000};
constexpr std::size_t most_names = 100;

std::string waiting_queues(const cluster::ReplicaInventory& inventory,
                           const catalog::Snapshot& catalog) {
  const auto groups = groups_without_majority(inventory, catalog.roster());
  const bool all_wait = groups.contains(catalog_group_id);
  std::vector<std::string> names;
  std::size_t count = 0;
  catalog.visit_queues([&](const catalog::QueueInfo& queue) {
    if (!queue.hidden() && (all_wait || groups.contains(queue.group)) && count++ < most_names)
      names.push_back(fmt::format("'{}' in vhost '{}'", queue.name, queue.vhost));
  });
  return fmt::format("{} queues are unavailable: {}", count, fmt::join(names, ", "));
}

}  // namespace

void QuorumWatch::look(const cluster::Lanes& lanes, std::uint64_t cluster_id, bool is_well) {
  const BootTime now = runtime::boot_now();
  if (is_well) status_.set_alarm(Alarm::no_quorum, {});
  if (is_well || ask_at_ == never) log_at_ = ask_at_ = now + quorum_check_period;
  if (now < ask_at_) return;
  ask_at_ = now + quorum_check_period;
  const bool logs = now >= log_at_;
  if (logs) log_at_ = now + log_every;
  cluster::collect_inventory(
      wire_, lanes, cluster_id,
      [&node_status = status_, logs](const Result<cluster::ReplicaInventory>& inventory,
                                     const auto& catalog) {
        if (!inventory) return;
        const std::string text = cluster::explain_missing_quorum(*inventory, catalog->roster());
        node_status.set_alarm(Alarm::no_quorum, text);
        if (logs && !text.empty())
          runtime::log_warning("{} {}", text, waiting_queues(*inventory, *catalog));
      },
      cluster::OlderCatalog::accepted);
}

}  // namespace warren
