// WatermarkWatch: lets the default memory watermark follow the index of the stored messages, and
// tells the parts of the node that depend on it. Owned by ResourceWatch; created on the main
// thread, and then lives on its reactor. docs/production/memory.md.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "broker/config/settings.h"
#include "broker/node/health.h"
#include "broker/node/store/disk_backend.h"
#include "broker/runtime/limits/growing_watermark.h"
#include "broker/service/memory/memory_budget.h"
#include "storage/database.h"
#include "storage/read_pool.h"

namespace warren {

class WatermarkWatch {
 public:
  // A watermark of 0 is the usual way to block publishers. Consumers must go on then.
  static constexpr std::uint64_t smallest_budget = 32u << 20;

  // These outlive it.
  struct Parts {
    const storage::Database& database;
    storage::ReadPool& read_pool;
    DiskBackend& backend;
    Health& health;
    service::MemoryBudget& budget;
  };

  WatermarkWatch(const Parts& parts, const config::Settings& settings);

  const runtime::GrowingWatermark& watermark() const { return watermark_; }
  // An operator's watermark does not grow.
  void fix(std::uint64_t bytes);
  void follow(std::uint64_t resident_bytes);
  // Call it every second.
  void tick(std::uint64_t resident_bytes);

 private:
  // It runs on the read pool, because it reads files and may wait for RocksDB.
  struct Survey {
    void run(const storage::Database& database);

    const std::shared_ptr<IndexMemory> index;
    const std::uint64_t configured_memory;  // 0: as the system says
    std::atomic<std::uint64_t> cap{0};
    std::atomic<bool> is_running{false};
  };

  void announce();

  const Parts with_;
  const std::string node_;
  const std::shared_ptr<Survey> survey_;
  runtime::GrowingWatermark watermark_;
  std::uint64_t ticks_ = 0;
};

}  // namespace warren
