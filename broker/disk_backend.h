// DiskBackend: the node's service::Backend over its reactors, RocksDB and gRPC. Its calls wait, so
// they are for the main thread. Owned by Node, and destroyed after the reactors have stopped.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "broker/cluster/snapshot_intakes.h"
#include "broker/cluster/store_level.h"
#include "broker/raft_group/disk_group_store.h"
#include "broker/runtime/reactor.h"
#include "broker/service/backend.h"

namespace warren {

class DiskBackend {
 public:
  struct Store {
    storage::Database& database;
    storage::Committer& committer;
    storage::ReadPool& read_pool;
    std::size_t cache_bytes;  // recent records, for followers
  };

  // All that is given outlives it.
  DiskBackend(service::BackendConfig config, const Store& store, runtime::ReactorPool& reactors,
              peers::Wire& wire, cluster::Standing& standing);

  service::Backend& backend() { return backend_; }
  cluster::SnapshotIntakes& snapshots() { return intakes_; }

  Result<void> load();
  // Returns when the node may serve, or `keep_trying`, asked now and then, is false.
  Result<void> start(const std::function<bool()>& keep_trying);
  void hand_over(Milliseconds time_limit);
  // Without clients: the queues that lived here alone are gone at once.
  void stop();

 private:
  std::vector<cluster::Lanes::Place> make_stores(const Store& store,
                                                 runtime::ReactorPool& reactors);
  std::vector<storage::GroupLog*> logs() const;

  storage::Database& database_;
  cluster::Standing& standing_;
  std::vector<std::unique_ptr<raft_group::DiskGroupStore>> stores_;
  cluster::StoreLevel level_;
  service::Backend backend_;
  cluster::SnapshotIntakes intakes_;
};

}  // namespace warren
