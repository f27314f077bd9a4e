// DiskBackend: the node's service::Backend over its reactors, RocksDB and gRPC. Its calls block, so
// they are for the main thread. Owned by Node, and destroyed after the reactors have stopped.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "broker/cluster/lane/snapshot_installs.h"
#include "broker/cluster/upgrade/store_level.h"
#include "broker/raft_group/disk_group_store.h"
#include "broker/runtime/reactor.h"
#include "broker/service/backend/backend.h"
#include "storage/memtable_size.h"

namespace warren {

namespace cluster {
class CatchUpWatch;
class StoreRepair;
}  // namespace cluster

class DiskBackend {
 public:
  struct Store {
    storage::Database& database;
    storage::Committer& committer;
    storage::ReadPool& read_pool;
    std::size_t cache_bytes;  // recent records, for followers
  };

  // All arguments outlive it.
  DiskBackend(service::BackendConfig config, const Store& store, runtime::ReactorPool& reactors,
              peers::Wire& wire, cluster::NodeStatus& node_status);
  ~DiskBackend();

  service::Backend& backend() { return backend_; }
  cluster::SnapshotInstalls& snapshots() { return intakes_; }

  Result<void> load();
  // Returns when the node may serve, or when `keep_trying`, which is polled, returns false.
  Result<void> start(const std::function<bool()>& keep_trying);
  void hand_over(Milliseconds time_limit);
  // Call it before closing the clients. A delivery that is on its way to a closed client would
  // return to its queue as redelivered, although nobody has seen it.
  void pause_consumers();
  // Call it once clients are gone. Queues that exist only on this node are deleted immediately.
  void stop();

  // Shrinks the entry caches and the memtables, or restores them. Does not block.
  void reduce_caches(bool reduced);
  // Makes the entry caches this much larger than they were at the start. Does not block.
  void grow_caches(std::size_t added_bytes);
  bool has_reduced_caches() const { return memtables_.is_reduced(); }
  // While the disk is short of space, groups keep little log for absent members. Any thread.
  void set_short_of_space(bool is_short) {
    for (const auto& store : stores_)
      store->set_short_of_space(is_short);
  }

 private:
  std::vector<cluster::Lanes::Place> make_stores(const Store& store,
                                                 runtime::ReactorPool& reactors);
  std::vector<storage::GroupLog*> logs() const;
  void resize_caches();

  storage::Database& database_;
  const std::size_t cache_bytes_;
  std::size_t added_cache_bytes_ = 0;
  storage::MemtableSize memtables_;
  cluster::NodeStatus& status_;
  std::vector<std::unique_ptr<raft_group::DiskGroupStore>> stores_;
  cluster::StoreLevel level_;
  service::Backend backend_;
  cluster::SnapshotInstalls intakes_;
  const std::unique_ptr<cluster::CatchUpWatch> catch_up_;
  const std::unique_ptr<cluster::StoreRepair> repair_;
};

}  // namespace warren
