#include "broker/node/alarms/resource_watch.h"

#include <algorithm>
#include <utility>

#include "broker/runtime/aligned_wait.h"
#include "broker/runtime/log.h"

namespace warren {

namespace {

// Schedule the next check before publishers at full speed could reach a limit.
constexpr std::uint64_t max_bytes_per_ms = 400u << 10;
constexpr Milliseconds closest_looks{50};
constexpr Milliseconds tick_period{1000};
// Returning free memory to the system takes milliseconds and gains little if repeated at once.
constexpr Milliseconds trim_every{1000};
// Under heavy load, freed memory accumulates faster than that.
constexpr std::uint64_t trim_after_growth = 16u << 20;
// Most alarms end sooner, when accepted publishes are committed. They cost no consumer its
// connection.
constexpr Milliseconds lasting_alarm{3000};
// For this long, the memory alarm ends only some way below the limit, so that it does not flap.
// Without an end to that, one peak would block a node whose normal usage is close to the limit.
constexpr Milliseconds hysteresis_time{5000};

void tell_alarm(const service::ReactorContexts& contexts, std::string source, bool is_set) {
  const service::ReactorContext& broker = *contexts.all().front();
  broker.events().add({is_set ? "alarm.set" : "alarm.cleared", {{"source", std::move(source)}}},
                      broker.reactor().wall_ms());
}

// Above this size, the largest tenants are restricted. The rest is left for the others' traffic.
std::uint64_t shortage_mark(const runtime::GrowingWatermark& limit) {
  return limit.room() + (limit.base() / 8 * 7);
}

// Free memory is kept only below this size, so that it does not make the caches shrink.
std::uint64_t retention_limit(const runtime::GrowingWatermark& limit) {
  return limit.room() + std::min<std::uint64_t>(limit.base() / 5 * 3, 200u << 20);
}

}  // namespace

std::shared_ptr<ResourceWatch> ResourceWatch::start(const Parts& parts,
                                                    const config::Settings& settings) {
  std::shared_ptr<ResourceWatch> watch(new ResourceWatch(parts, settings));
  parts.reactor.post([watch, parts] {
    watch->tenants_ = std::make_shared<TenantWatch>(
        TenantWatch::Parts{parts.reactor, parts.backend.backend(), parts.inspector, parts.health,
                           parts.contexts, parts.node_status});
    watch->exchange_ =
        AlarmExchange::start({parts.reactor, parts.wire, parts.inspector, parts.node_status},
                             std::bind_front(&ResourceWatch::on_others, watch.get()),
                             std::bind_front(&TenantWatch::on_short_elsewhere, watch->tenants_));
    watch->timer_ = std::make_unique<runtime::Timer>(watch->reactor_);
    watch->look();
    watch->tick_timer_ = std::make_unique<runtime::Timer>(watch->reactor_);
    watch->tick_timer_->start(tick_period, [raw = watch.get()] { raw->tick(); });
  });
  return watch;
}

ResourceWatch::ResourceWatch(const Parts& parts, const config::Settings& settings)
    : reactor_(parts.reactor),
      directory_(settings.data_dir),
      limit_({parts.database, parts.read_pool, parts.backend, parts.health,
              *parts.contexts->all().front()->memory()},
             settings),
      disk_limit_(settings.disk_free_limit),
      store_disk_(parts.store_disk),
      backend_(parts.backend),
      inspector_(parts.inspector),
      health_(parts.health),
      contexts_(parts.contexts) {
  // The disk alarm clears above its threshold, by more than the normal variation in the size of the
  // store's logs.
  disk_.move_to(store_disk_.swing(), 0);
  guard_ = std::make_unique<MemoryGuard>(*contexts_, parts.node_status,
                                         backend_.backend().catalog_growth());
}

void ResourceWatch::set_limits(http::ResourceLimits limits, Done<http::ResourceLimits> done) {
  reactor_.post([this, self = shared_from_this(), limits, done = std::move(done)] {
    if (timer_ == nullptr) return done(fail(ReplyCode::internal_error, "this node is stopping"));
    if (limits.memory) limit_.fix(*limits.memory);
    const std::uint64_t memory_limit = limit_.watermark().bytes();
    disk_limit_ = std::max(limits.disk_free.value_or(disk_limit_), store_disk_.least_free());
    runtime::log_info(
        "an operator set the limits to {} MiB of memory and {} MiB of free disk space",
        memory_limit >> 20, disk_limit_ >> 20);
    disk_.move_to(store_disk_.swing(), 0);
    health_.set_disk_free_limit(disk_limit_);
    look();
    done(http::ResourceLimits{memory_limit, disk_limit_});
  });
}

void ResourceWatch::stop() {
  guard_.reset();
  reactor_.post([self = shared_from_this()] {
    self->timer_.reset();
    self->tick_timer_.reset();
    self->exchange_.reset();
    std::exchange(self->tenants_, nullptr)->stop();
    runtime::retain_free_memory(false);
  });
}

void ResourceWatch::look() {
  const Milliseconds safe(std::min({look_at_memory(), look_at_shortage(), look_at_disk()}) /
                          max_bytes_per_ms);
  tell();
  if (safe < tick_period)
    timer_->start(told_.empty() ? std::max(safe, closest_looks) : closest_looks,
                  [this] { look(); });
}

// Memory that is free but still resident does not count: it is released before blocking clients.
std::uint64_t ResourceWatch::look_at_memory() {
  const bool is_recent = reactor_.now() < last_.alarm_change + hysteresis_time;
  std::uint64_t resident = runtime::resident_octets();
  limit_.follow(resident);
  const runtime::GrowingWatermark& limit = limit_.watermark();
  memory_.move_to(limit.bytes(), limit.bytes() - (is_recent ? limit.base() / 16 : 0));
  const bool should_trim = memory_.is_above(resident) || resident > shortage_mark(limit) ||
                           (retention_.retains() && resident > retention_limit(limit));
  if (should_trim && (reactor_.now() >= last_.trim + trim_every ||
                      resident >= last_.trimmed_bytes + trim_after_growth)) {
    runtime::release_free_memory();
    last_.trim = reactor_.now();
    resident = last_.trimmed_bytes = runtime::resident_octets();
  }
  last_.resident_bytes = resident;
  // The store gives up memory before clients are blocked. A full disk would block that change.
  const std::uint64_t reduce_above =
      limit.room() + (limit.base() / 6 * (backend_.has_reduced_caches() ? 3 : 4));
  if (!disk_.alarmed()) backend_.reduce_caches(resident > reduce_above);
  const bool has_changed = memory_.look(resident);
  service::MemoryBudget& budget = *contexts_->all().front()->memory();
  // A blocked shovel is a stalled consumer, and closing it frees its own buffers too.
  const std::uint64_t output =
      std::min(resident, budget.used(service::Pool::output) + budget.used(service::Pool::shovels));
  if (has_changed) last_.alarm_change = reactor_.now();
  const bool lasts = memory_.alarmed() && reactor_.now() >= last_.alarm_change + lasting_alarm;
  budget.set_alarm_due_to_output(lasts && !memory_.is_above(resident - output));
  const std::uint64_t next_limit = backend_.has_reduced_caches() ? limit.bytes() : reduce_above;
  if (!has_changed) return next_limit - std::min(next_limit, resident);
  tell_alarm(*contexts_, "memory", memory_.alarmed());
  if (memory_.alarmed())
    runtime::log_warning(
        "memory alarm: {} MiB resident, limit {} MiB; publishers are blocked. Consume messages, or "
        "raise the memory limit",
        resident >> 20, limit.bytes() >> 20);
  else
    runtime::log_info("memory alarm ended: {} MiB resident", resident >> 20);
  return 0;
}

std::uint64_t ResourceWatch::look_at_shortage() {
  const runtime::GrowingWatermark& limit = limit_.watermark();
  const std::uint64_t mark = shortage_mark(limit) - (last_.was_short ? limit.base() / 16 : 0);
  last_.was_short = limit.base() >= WatermarkWatch::smallest_budget && last_.resident_bytes > mark;
  tenants_->set_short_here(last_.was_short, limit.covers_index());
  exchange_->set_own_shortage(last_.was_short);
  return last_.resident_bytes > mark ? UINT64_MAX : mark - last_.resident_bytes;
}

std::uint64_t ResourceWatch::look_at_disk() {
  // A quota may be used up while the disk has room.
  const std::uint64_t left =
      store_disk_.is_waited_for() ? 0 : runtime::free_disk_octets(directory_);
  const std::uint64_t end = disk_limit_ + store_disk_.swing();
  // Log that is given up takes a while to become free space.
  backend_.set_short_of_space(left / 4 < end);
  health_.set_low_on_resources(left / 2 < end || others_.disk || memory_.alarmed() ||
                               others_.memory);
  if (!disk_.look(end - std::min(end, left))) return left - std::min(left, disk_limit_);
  tell_alarm(*contexts_, "disk", disk_.alarmed());
  if (disk_.alarmed())
    runtime::log_warning(
        "disk alarm: {} MiB free in {}, limit {} MiB; publishers are blocked. Free disk space as "
        "'warrenctl diagnose' advises",
        left >> 20, directory_, disk_limit_ >> 20);
  else
    runtime::log_info("disk alarm ended: {} MiB free", left >> 20);
  return 0;
}

void ResourceWatch::tick() {
  tick_timer_->start(runtime::aligned_wait(tick_period, reactor_.wall_ms()), [this] { tick(); });
  look();
  limit_.tick(last_.resident_bytes);
  contexts_->all().front()->events().tend(reactor_.wall_ms());
  inspector_.local_node().sample_syncs();
  inspector_.ask_usage();
  exchange_->tick();
  // Free memory must not be the reason why caches shrink, which begins at two thirds of the limit.
  const bool is_short =
      backend_.has_reduced_caches() || last_.resident_bytes > retention_limit(limit_.watermark());
  if (retention_.update(reactor_.now(), runtime::disk_traffic_bytes(), is_short))
    runtime::retain_free_memory(retention_.retains());
}

void ResourceWatch::on_others(AlarmExchange::Alarms alarms) {
  others_ = {alarms.memory, alarms.disk, {}};
  health_.set_cluster_alarms(std::move(alarms.texts));
  tell();
}

void ResourceWatch::tell() {
  health_.set_resource_alarms(memory_.alarmed(), disk_.alarmed());
  health_.set_low_on_disk(disk_.alarmed() || others_.disk);
  exchange_->set_own_alarm(memory_.alarmed() || disk_.alarmed());
  std::string reason;
  if (disk_.alarmed() || others_.disk) reason = "low on disk";
  if (memory_.alarmed() || others_.memory) reason += reason.empty() ? "low on memory" : " & memory";
  if (reason.empty() && health_.other_cluster().blocks_publishers)
    reason = "in conflict with another cluster";
  if (reason == told_) return;
  told_ = reason;
  contexts_->set_alarm(reason);
}

}  // namespace warren
