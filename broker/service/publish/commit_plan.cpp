#include "broker/service/publish/commit_plan.h"

#include <algorithm>
#include <boost/container/flat_set.hpp>
#include <cstdint>
#include <map>
#include <set>

#include "broker/catalog/level_4_features.h"
#include "broker/catalog/policy/queue_settings.h"
#include "broker/queue/transactions/transaction_table.h"

namespace warren::service {

namespace {

// At level 3 a full table refuses work. This bounds both one transaction across groups and a
// reactor's window, so that 24 reactors together cannot fill a table.
constexpr std::uint64_t level_3_commit_items = queue::TransactionTable::max_items / 50;

struct TransactionFootprint {
  boost::container::flat_set<GroupId> groups;
  // These get prepared or restored messages, or decisions on them, which only a primary accepts.
  boost::container::flat_set<GroupId> primaries;
  std::uint64_t publishes = 0, settles = 0;
};

TransactionFootprint footprint_of(const Transaction& transaction) {
  TransactionFootprint footprint;
  for (const Transaction::Published& one : transaction.published) {
    ++footprint.publishes;
    for (const Target& target : one.to.groups) {
      footprint.groups.insert(target.group);
      if (one.command.preparation.is_certain() || one.command.restored)
        footprint.primaries.insert(target.group);
    }
  }
  for (const Transaction::Settled& one : transaction.settled) {
    if (one.handed.offset) continue;
    ++footprint.settles;
    footprint.groups.insert(one.handed.group);
  }
  return footprint;
}

bool has_rejecting_queue(const Transaction& transaction, const catalog::Snapshot& catalog) {
  std::set<QueueId> queues;
  for (const Transaction::Published& one : transaction.published)
    for (const Target& target : one.to.groups)
      queues.insert(target.queues.begin(), target.queues.end());
  return std::ranges::any_of(queues, [&catalog](QueueId id) {
    const catalog::QueueInfo* info = catalog.queue(id);
    if (info == nullptr) return false;
    const queue::Settings settings = catalog::queue_settings(*info, *catalog.policies());
    return settings.limits_length() && settings.overflow != queue::Overflow::drop_head;
  });
}

}  // namespace

std::optional<CommitOptions> atomic_commit_options(const Transaction& transaction,
                                                   const catalog::Snapshot& catalog) {
  if (!catalog.allows(commit_protocol_level)) return std::nullopt;
  const auto [groups, primaries, publishes, settles] = footprint_of(transaction);
  const bool is_transient = std::ranges::all_of(groups, is_local);
  // One entry is atomic already. Among transient queues alone, no decision would outlive its node.
  if (settles == 0 && (groups.size() == 1 || is_transient)) return std::nullopt;
  if (catalog.allows(catalog::amqp091_commits_level)) {
    if (primaries.size() > 1 || (!is_transient && std::ranges::any_of(primaries, is_local)))
      return std::nullopt;
    return CommitOptions{.allows_partial = true,
                         .is_partial = transaction.commits_nothing,
                         .skips_hosts = true,
                         .window_items = queue::TransactionTable::max_items};
  }
  const bool is_large = groups.size() > 1 && publishes + settles > level_3_commit_items;
  if (is_large || !primaries.empty() || transaction.commits_nothing ||
      has_rejecting_queue(transaction, catalog))
    return std::nullopt;
  return CommitOptions{.skips_hosts = true, .window_items = level_3_commit_items};
}

bool keeps_order_in_phases(const Transaction& transaction) {
  std::map<QueueId, GroupId> groups;
  for (const Transaction::Published& one : transaction.published) {
    if (!one.command.upload) continue;
    for (const Target& target : one.to.groups)
      for (const QueueId queue : target.queues)
        if (groups.try_emplace(queue, target.group).first->second != target.group) return false;
  }
  return true;
}

}  // namespace warren::service
