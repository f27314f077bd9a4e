#include "tests/simulation/clients/stalled_disk.h"

#include <fmt/format.h>

#include <vector>

namespace warren::simulation {

namespace {
constexpr int stall_bindings = 300;
constexpr Milliseconds stall_time{20'000};
// Shorter than a routing lease, and longer than a failed transfer of leadership.
constexpr Milliseconds slowest_binding{2000};
constexpr Milliseconds stall_recovery_time{10'000};
}  // namespace

void StalledDisk::run() {
  Process* leader = cluster_.leader_of(catalog_group_id);
  if (leader == nullptr || leader->status(catalog_group_id)->configuration.voters.size() < 3)
    return;
  const std::vector<NodeId> nodes = cluster_.serving();
  const std::size_t position = world_.draw(0, nodes.size() - 1);
  Process& stalled = *cluster_.process(nodes[position]);
  Process& healthy = *cluster_.process(nodes[(position + 1) % nodes.size()]);
  world_.note(fmt::format("the disk of node {} stands still", stalled.node()));
  const BootTime ends = world_.now() + stall_time;
  cluster_.victims.stalled_disk = stalled.node();
  cluster_.stand_still(stalled.node(), stall_time);
  for (int number = 1; number <= stall_bindings && !world_.failed(); ++number)
    bind(healthy, number);
  if (!stalled.definitions(0).may_route() && world_.now() + slowest_binding < ends)
    check_leaders(stalled);
  world_.run_until(std::max(ends, world_.now()));
  for (const BootTime limit = world_.now() + stall_recovery_time;
       !world_.failed() && !stalled.definitions(0).may_route();) {
    if (world_.now() > limit) return world_.violation("no routing lease after a stall has ended");
    world_.run_until(world_.now() + Milliseconds(100));
  }
}

void StalledDisk::check_leaders(Process& stalled) {
  ++world_.tally["bound beside a node without a lease"];
  world_.run_until(world_.now() + slowest_binding);
  for (GroupId group(1); group.value <= cluster_.groups; ++group)
    if (cluster_.leader_of(group) == &stalled &&
        stalled.status(group)->configuration.voters.size() >= 3)
      world_.violation(
          fmt::format("node {} leads group {} with an old catalog", stalled.node(), group));
}

void StalledDisk::bind(Process& process, int number) {
  service::Definitions& definitions = process.definitions(0);
  catalog::Bind binding{"/", "amq.direct", "q0"};
  binding.routing_key = fmt::format("stall {}", number);
  definitions.define(binding, [this, &definitions](const Result<catalog::Outcome>& outcome) {
    if (!outcome || outcome->error) return;
    ++answered_;
    ++world_.tally["bound beside a stalled disk"];
    cluster_.on_bound(outcome->index, definitions.catalog());
  });
  for (const BootTime limit = world_.now() + slowest_binding;
       answered_ < number && !world_.failed();) {
    if (world_.now() > limit)
      return world_.violation(fmt::format("binding {} waits for a stalled disk", number));
    world_.run_until(world_.now() + Milliseconds(1));
  }
}

}  // namespace warren::simulation
