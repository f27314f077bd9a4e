// StoreLevel: LevelStore on this node's store. Files are written by the pool that reads entries,
// for the catalog's reactor must not wait for a disk. Owned by DiskBackend; any thread.
#pragma once

#include <atomic>
#include <memory>

#include "broker/cluster/level_member.h"
#include "storage/database.h"
#include "storage/read_pool.h"

namespace warren::cluster {

class StoreLevel final : public LevelStore {
 public:
  StoreLevel(storage::Database& database, storage::ReadPool& pool)
      : database_(database), pool_(pool) {}

  Level marked() const override { return Level(database_.version()); }
  void mark(Level level) override;
  std::chrono::seconds age() override;
  void keep_age(std::chrono::seconds age) override;

 private:
  storage::Database& database_;
  storage::ReadPool& pool_;
  // One write of each kind at a time: on a full disk each holds a thread of the pool. They outlive
  // this where the pool is late.
  std::shared_ptr<std::atomic<bool>> aging_ = std::make_shared<std::atomic<bool>>(false);
  std::shared_ptr<std::atomic<bool>> marking_ = std::make_shared<std::atomic<bool>>(false);
};

}  // namespace warren::cluster
