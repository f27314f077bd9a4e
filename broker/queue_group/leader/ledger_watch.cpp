#include "broker/queue_group/leader/ledger_watch.h"

#include <algorithm>
#include <set>

#include "broker/catalog/level_6.h"
#include "broker/catalog/vhost_key.h"

namespace warren::queue_group {

namespace {
constexpr std::size_t ledgers_per_look = 256, spare_vhost_counts = 16;
}  // namespace

void LedgerWatch::open(QueueId queue, const catalog::Snapshot& catalog, queue::LedgerFacts& facts) {
  const catalog::QueueInfo* info = catalog.queue(queue);
  if (info != nullptr && catalog.allows(catalog::level_6))
    facts.openings.push_back({queue, catalog::vhost_key(catalog, info->vhost)});
}

// An entry that was built below level 6 may create a queue that the walk has already passed.
void LedgerWatch::on_applied(const queue::QueueTable& queues, const queue::Effects& effects) {
  for (const auto* added : {&effects.created, &effects.arrived})
    for (const QueueId id : *added)
      if (const queue::QueueRecord* record = queues.find(id); record && !record->ledger.is_open())
        walked_ = std::min(walked_.value_or(id), id.previous());
}

bool LedgerWatch::look(const queue::QueueTable& queues, const catalog::Snapshot& catalog,
                       queue::LedgerFacts& facts) {
  if (!catalog.allows(catalog::level_6)) return false;
  const std::size_t counts = queues.ended_with_queues().size();
  counts_at_last_check_ = std::min(counts_at_last_check_, counts);
  if (counts > 2 * counts_at_last_check_ + spare_vhost_counts)
    find_deleted_vhosts(queues, catalog, facts);
  for (std::size_t i = 0; i < ledgers_per_look && walked_; ++i) {
    const queue::QueueRecord* record = queues.next_after(*walked_);
    walked_ = record == nullptr ? std::nullopt : std::optional(record->id);
    if (record != nullptr && !record->ledger.is_open()) open(record->id, catalog, facts);
  }
  return walked_.has_value();
}

// This reads all vhosts, so it is repeated only when the number of counts has doubled.
void LedgerWatch::find_deleted_vhosts(const queue::QueueTable& queues,
                                      const catalog::Snapshot& catalog, queue::LedgerFacts& facts) {
  std::set<queue::VhostKey> existing;
  catalog.for_each_vhost(
      [&existing](const catalog::VhostInfo& vhost) { existing.insert(catalog::key_of(vhost)); });
  for (const auto& [key, count] : queues.ended_with_queues()) {
    // After a restart, this node's catalog can be older than the vhost.
    const bool is_known =
        key.value <= catalog.index().value || key.value >= catalog::hashed_vhost_bit;
    if (is_known && !existing.contains(key)) facts.deleted_vhosts.push_back(key);
  }
  counts_at_last_check_ = queues.ended_with_queues().size();
}

}  // namespace warren::queue_group
