#include "broker/node/alarms/memory_guard.h"

#include <pthread.h>

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <mutex>

#include "broker/runtime/limits/memory_limit.h"
#include "broker/runtime/log.h"
#include "broker/runtime/resources.h"
#include "broker/runtime/system_clock.h"
#include "broker/service/memory/eviction.h"

namespace warren {

// One reactor's part of an eviction. Its task may run late, and then uses the newest sizes.
struct MemoryGuard::Target {
  void evict() {
    if (bytes > 0) service::evict_largest_clients(*context, {bytes, least_bytes, counts_sockets});
    // The pause lets the measurements show the effect.
    next_eviction = runtime::boot_now() + Milliseconds(50);
  }

  const std::shared_ptr<service::ReactorContext> context;
  const bool counts_sockets;
  std::atomic<std::uint64_t> bytes{0}, least_bytes{0};
  std::atomic<BootTime> next_eviction{BootTime(0)};
};

MemoryGuard::MemoryGuard(const service::ReactorContexts& contexts,
                         const cluster::NodeStatus& node_status,
                         service::CatalogGrowth& catalog_growth)
    : node_status_(node_status),
      catalog_growth_(catalog_growth),
      budget_(contexts.all().front()->memory()),
      socket_file_(runtime::socket_memory_file()),
      pressure_(runtime::memory_octets()) {
  for (const std::shared_ptr<service::ReactorContext>& context : contexts.all())
    targets_.push_back(std::make_shared<Target>(context, !socket_file_.empty()));
  if (pressure_.available_bytes() > 0)
    thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

void MemoryGuard::run(const std::stop_token& stop) {
  pthread_setname_np(pthread_self(), "memory");
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any stopped;
  while (!stop.stop_requested())
    stopped.wait_for(lock, stop, check(), [] { return false; });
}

Milliseconds MemoryGuard::check() {
  const BootTime now = runtime::boot_now();
  const std::uint64_t watermark = budget_->watermark() + budget_->index_room();
  const std::uint64_t of_sockets = runtime::socket_memory_bytes(socket_file_);
  std::uint64_t used = runtime::anonymous_bytes() + of_sockets;
  if (budget_->is_critical() || used > pressure_.critical_bytes(watermark)) {
    runtime::release_free_memory();
    used = runtime::anonymous_bytes() + of_sockets;
    // The limit of a running container can be raised.
    if (now >= limit_read_at_ + Milliseconds(1000)) {
      limit_read_at_ = now;
      pressure_.set_available_bytes(runtime::memory_octets());
    }
  }
  const runtime::MemoryPressure::Verdict verdict = pressure_.update(now, {used, watermark});
  const bool was_critical = budget_->is_critical();
  const std::uint64_t critical = pressure_.critical_bytes(watermark);
  budget_->set_headroom(critical - std::min(critical, used));
  budget_->set_critical(verdict.is_critical);
  budget_->set_refuses_clients(verdict.refuses_clients);
  for (const std::shared_ptr<Target>& target : targets_) {
    if (verdict.excess_bytes > 0) target->least_bytes = verdict.least_bytes;
    target->bytes = verdict.excess_bytes / targets_.size();
    if (verdict.excess_bytes == 0 || now < target->next_eviction.load()) continue;
    target->next_eviction = BootTime::max();
    target->context->reactor().post([target] { target->evict(); });
  }
  if (verdict.is_critical && !was_critical)
    runtime::log_warning(
        "memory is critical: {} of {} MiB are used. The node refuses new definitions, and may "
        "refuse or close connections. Reduce the load, or give the node more memory",
        used >> 20, pressure_.available_bytes() >> 20);
  else if (was_critical && !verdict.is_critical)
    runtime::log_info("memory is no longer critical: {} MiB are used", used >> 20);
  // A process below this size cannot hold a catalog that is too large.
  if (catalog_growth_.is_full() || used > pressure_.available_bytes() / 16) measure_catalog();
  return verdict.next_check;
}

// The pause grows with the catalog, so that this takes a small share of a core.
void MemoryGuard::measure_catalog() {
  const BootTime began = runtime::boot_now();
  const auto catalog = began >= next_catalog_check_ ? node_status_.catalog() : nullptr;
  if (!catalog || catalog->index() == measured_catalog_) return;
  measured_catalog_ = catalog->index();
  catalog_growth_.measure(*catalog, pressure_.available_bytes());
  const auto objects =
      catalog->queue_count() + catalog->exchange_count() + catalog->binding_count();
  next_catalog_check_ = began + Milliseconds(objects / 200);
}

}  // namespace warren
