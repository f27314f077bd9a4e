// Builds a ReplicaInventory by asking every reachable node what its replicas hold. It works without
// a leader in any group. Any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "broker/cluster/lane/lanes.h"
#include "broker/cluster/placement/forced_recovery.h"

namespace warren::cluster {

// Starts answering other nodes' queries. REQUIRES: the lanes have loaded their groups.
void answer_inventory_queries(peers::Wire& wire, const Lanes& lanes, std::uint64_t cluster_id,
                              NodeId self);

// Whether it is an error that another node has newer definitions. A report can use older ones, and
// a decision cannot.
enum class OlderCatalog : std::uint8_t { refused, accepted };

// `done` runs on the catalog's lane. The catalog passed to it reflects this node's whole log,
// committed or not, because a node that starts without a quorum does not know the commit index. An
// error means that the inventory would be misleading: a running node did not answer, or another
// node has newer definitions.
using InventoryDone =
    std::function<void(const Result<ReplicaInventory>&, std::shared_ptr<const catalog::Snapshot>)>;
void collect_inventory(peers::Wire& wire, const Lanes& lanes, std::uint64_t cluster_id,
                       InventoryDone done, OlderCatalog older = OlderCatalog::refused);

}  // namespace warren::cluster
