// What a leader reads in the catalog for the ledgers of its group. An entry carries it, from
// feature level 6. Plain values.
#pragma once

#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/ledger/ledger.h"

namespace warren::queue {

struct LedgerOpening {
  QueueId queue;
  VhostKey vhost;
  bool operator==(const LedgerOpening&) const = default;
};

struct LedgerFacts {
  std::vector<LedgerOpening> openings;
  std::vector<VhostKey> deleted_vhosts;  // see QueueTable::ended_with_queues()

  bool empty() const { return openings.empty() && deleted_vhosts.empty(); }
  bool operator==(const LedgerFacts&) const = default;
};

}  // namespace warren::queue
