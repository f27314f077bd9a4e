// LedgerWatch: from feature level 6, opens the ledger of each queue in a group, and ends the counts
// of deleted vhosts. A part of Reconciler; pure.
#pragma once

#include <cstddef>
#include <optional>

#include "broker/base/ids.h"
#include "broker/catalog/snapshot.h"
#include "broker/queue/effects.h"
#include "broker/queue/ledger/ledger_facts.h"
#include "broker/queue/state/queue_table.h"

namespace warren::queue_group {

class LedgerWatch {
 public:
  // For the entry that creates the queue.
  static void open(QueueId queue, const catalog::Snapshot& catalog, queue::LedgerFacts& facts);

  void on_applied(const queue::QueueTable& queues, const queue::Effects& effects);
  // Called every turn. It examines a bounded number of queues, and returns true if more are left.
  bool look(const queue::QueueTable& queues, const catalog::Snapshot& catalog,
            queue::LedgerFacts& facts);

 private:
  void find_deleted_vhosts(const queue::QueueTable& queues, const catalog::Snapshot& catalog,
                           queue::LedgerFacts& facts);

  std::optional<QueueId> walked_ = QueueId();  // none: this term has seen every queue
  std::size_t counts_at_last_check_ = 0;
};

}  // namespace warren::queue_group
