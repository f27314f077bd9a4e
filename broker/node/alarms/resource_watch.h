// ResourceWatch: keeps the node below its memory limit and keeps its disk from filling. While this
// or any other node is short of memory or disk space, publishers are blocked (connection.blocked),
// as in RabbitMQ. Before that, its TenantWatch restricts whoever holds most. Owned by Node; created
// and stopped on the main thread, runs on one reactor. Design §4.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/config/settings.h"
#include "broker/inspect/node/node_inspector.h"
#include "broker/node/alarms/alarm_exchange.h"
#include "broker/node/alarms/memory_guard.h"
#include "broker/node/alarms/tenant_watch.h"
#include "broker/node/alarms/watermark_watch.h"
#include "broker/node/health.h"
#include "broker/node/store/disk_backend.h"
#include "broker/node/store/store_disk.h"
#include "broker/protocols/http/cluster/node_control.h"
#include "broker/runtime/limits/memory_retention.h"
#include "broker/runtime/reactor.h"
#include "broker/runtime/resources.h"
#include "broker/runtime/timer.h"
#include "broker/service/reactor_contexts.h"

namespace warren {

class ResourceWatch : public std::enable_shared_from_this<ResourceWatch> {
 public:
  // These outlive stop().
  struct Parts {
    runtime::Reactor& reactor;
    StoreDisk& store_disk;
    DiskBackend& backend;
    NodeInspector& inspector;
    Health& health;
    std::shared_ptr<service::ReactorContexts> contexts;
    peers::Wire& wire;
    const cluster::NodeStatus& node_status;
    const storage::Database& database;
    storage::ReadPool& read_pool;
  };

  static std::shared_ptr<ResourceWatch> start(const Parts& parts, const config::Settings& settings);
  void stop();
  // `done` runs on the reactor, once the alarms use the new limits.
  void set_limits(http::ResourceLimits limits, Done<http::ResourceLimits> done);

 private:
  ResourceWatch(const Parts& parts, const config::Settings& settings);
  void look();
  // Returns the bytes left below the limit.
  std::uint64_t look_at_memory();
  std::uint64_t look_at_shortage();
  std::uint64_t look_at_disk();
  void tick();
  void on_others(AlarmExchange::Alarms alarms);
  void tell();

  runtime::Reactor& reactor_;
  const std::string directory_;
  WatermarkWatch limit_;
  std::uint64_t disk_limit_;
  StoreDisk& store_disk_;
  DiskBackend& backend_;
  NodeInspector& inspector_;
  Health& health_;
  const std::shared_ptr<service::ReactorContexts> contexts_;
  std::unique_ptr<runtime::Timer> timer_, tick_timer_;
  std::shared_ptr<AlarmExchange> exchange_;
  std::shared_ptr<TenantWatch> tenants_;
  std::unique_ptr<MemoryGuard> guard_;
  runtime::Watermark memory_{0, 0};
  runtime::Watermark disk_{0, 0};  // measures the space still needed to clear the alarm
  runtime::MemoryRetention retention_;
  struct {
    BootTime trim{0}, alarm_change{0};
    std::uint64_t trimmed_bytes = 0;  // resident after that trim
    std::uint64_t resident_bytes = 0;
    bool was_short = false;
  } last_;
  AlarmExchange::Alarms others_;  // without their texts
  std::string told_;
};

}  // namespace warren
