#include "broker/resource_watch.h"

#include <algorithm>
#include <utility>

#include "broker/runtime/log.h"

namespace warren {

namespace {

// The next look comes before publishers at full speed could reach a limit.
constexpr std::uint64_t most_octets_a_ms = 400u << 10;
constexpr Milliseconds closest_looks{50};
constexpr Milliseconds ask_every{1000};
// Giving free memory back takes milliseconds and is worth little twice in a row.
constexpr Milliseconds trim_every{1000};

void tell_alarm(const service::Brokers& brokers, std::string source, bool is_set) {
  const service::Broker& broker = *brokers.all().front();
  broker.events().add({is_set ? "alarm.set" : "alarm.cleared", {{"source", std::move(source)}}},
                      broker.reactor().wall_ms());
}

}  // namespace

std::shared_ptr<ResourceWatch> ResourceWatch::start(runtime::Reactor& reactor,
                                                    const config::Settings& settings,
                                                    StoreDisk& store_disk, NodeInspector& inspector,
                                                    std::shared_ptr<service::Brokers> brokers) {
  std::shared_ptr<ResourceWatch> watch(
      new ResourceWatch(reactor, settings, store_disk, inspector, std::move(brokers)));
  reactor.post([watch] {
    watch->timer_ = std::make_unique<runtime::Timer>(watch->reactor_);
    watch->look();
    watch->others_timer_ = std::make_unique<runtime::Timer>(watch->reactor_);
    watch->others_timer_->start_every(ask_every, [raw = watch.get()] { raw->ask_others(); });
  });
  return watch;
}

ResourceWatch::ResourceWatch(runtime::Reactor& reactor, const config::Settings& settings,
                             StoreDisk& store_disk, NodeInspector& inspector,
                             std::shared_ptr<service::Brokers> brokers)
    : reactor_(reactor),
      directory_(settings.data_dir),
      memory_limit_(settings.memory_limit),
      disk_limit_(settings.disk_free_limit),
      store_disk_(store_disk),
      inspector_(inspector),
      brokers_(std::move(brokers)) {
  place_marks();
}

// An alarm of memory ends a little below its beginning; one of disk above it, by more than the
// store's logs come and go by themselves.
void ResourceWatch::place_marks() {
  memory_.move_to(memory_limit_, memory_limit_ - memory_limit_ / 16);
  disk_.move_to(store_disk_.swing(), 0);
}

void ResourceWatch::set_limits(http::ResourceLimits limits, Done<http::ResourceLimits> done) {
  reactor_.post([this, self = shared_from_this(), limits, done = std::move(done)] {
    if (timer_ == nullptr) return done(fail(ReplyCode::internal_error, "this node is stopping"));
    memory_limit_ = limits.memory.value_or(memory_limit_);
    disk_limit_ = std::max(limits.disk_free.value_or(disk_limit_), store_disk_.least_free());
    runtime::log_info("an operator sets the limits: {} MiB of memory, {} MiB of free disk",
                      memory_limit_ >> 20, disk_limit_ >> 20);
    place_marks();
    inspector_.own().set_limits(memory_limit_, disk_limit_);
    look();
    done(http::ResourceLimits{memory_limit_, disk_limit_});
  });
}

void ResourceWatch::stop() {
  reactor_.post([self = shared_from_this()] {
    self->timer_.reset();
    self->others_timer_.reset();
  });
}

void ResourceWatch::look() {
  const Milliseconds safe(std::min(look_at_memory(), look_at_disk()) / most_octets_a_ms);
  tell();
  if (safe < ask_every)
    timer_->start(told_.empty() ? std::max(safe, closest_looks) : closest_looks,
                  [this] { look(); });
}

// What is free but still resident counts for nothing: it is given back before anyone is blocked.
std::uint64_t ResourceWatch::look_at_memory() {
  std::uint64_t resident = runtime::resident_octets();
  if (memory_.is_above(resident) && reactor_.now() >= trimmed_at_ + trim_every) {
    runtime::release_free_memory();
    trimmed_at_ = reactor_.now();
    resident = runtime::resident_octets();
  }
  if (!memory_.look(resident)) return memory_limit_ - std::min(memory_limit_, resident);
  tell_alarm(*brokers_, "memory", memory_.alarmed());
  if (memory_.alarmed())
    runtime::log_warning("memory alarm: {} MiB resident, limit {} MiB; publishers are blocked",
                         resident >> 20, memory_limit_ >> 20);
  else
    runtime::log_info("memory alarm ended: {} MiB resident", resident >> 20);
  return 0;
}

std::uint64_t ResourceWatch::look_at_disk() {
  // A quota may be used up while the disk has room.
  const std::uint64_t left =
      store_disk_.is_waited_for() ? 0 : runtime::free_disk_octets(directory_);
  const std::uint64_t end = disk_limit_ + store_disk_.swing();
  if (!disk_.look(end - std::min(end, left))) return left - std::min(left, disk_limit_);
  tell_alarm(*brokers_, "disk", disk_.alarmed());
  if (disk_.alarmed())
    runtime::log_warning("disk alarm: {} MiB free in {}, limit {} MiB; publishers are blocked",
                         left >> 20, directory_, disk_limit_ >> 20);
  else
    runtime::log_info("disk alarm ended: {} MiB free", left >> 20);
  return 0;
}

// Whoever publishes here fills the others too.
void ResourceWatch::ask_others() {
  look();
  brokers_->all().front()->events().tend(reactor_.wall_ms());
  inspector_.ask_usage();
  inspector_.collect(
      "", inspect::Done<inspect::Node>([weak = weak_from_this()](std::vector<inspect::Node> nodes) {
        auto self = weak.lock();
        if (self == nullptr) return;
        self->reactor_.post([self, nodes = std::move(nodes)] {
          if (self->timer_ != nullptr) self->on_others(nodes);
        });
      }));
}

void ResourceWatch::on_others(const std::vector<inspect::Node>& nodes) {
  others_memory_ = others_disk_ = false;
  for (const inspect::Node& node : nodes) {
    if (node.id == inspector_.self_id()) continue;
    others_memory_ = others_memory_ || node.memory_alarm;
    others_disk_ = others_disk_ || node.disk_alarm;
  }
  std::vector<std::string> texts;
  for (const inspect::Node& node : nodes) {
    if (node.memory_alarm) texts.push_back("Memory alarm on node " + node.name);
    if (node.disk_alarm) texts.push_back("Free disk space alarm on node " + node.name);
  }
  inspector_.set_alarm_texts(std::move(texts));
  tell();
}

void ResourceWatch::tell() {
  inspector_.own().set_alarms(memory_.alarmed(), disk_.alarmed());
  std::string reason;
  if (disk_.alarmed() || others_disk_) reason = "low on disk";
  if (memory_.alarmed() || others_memory_) reason += reason.empty() ? "low on memory" : " & memory";
  if (reason == told_) return;
  told_ = reason;
  brokers_->set_alarm(reason);
}

}  // namespace warren
