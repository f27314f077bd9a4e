#include "broker/node/readiness.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "broker/catalog/failed_groups.h"
#include "broker/runtime/log.h"

namespace warren {

namespace {

constexpr Milliseconds readiness_poll_period{200};
constexpr Milliseconds tell_every{5000};
// A group whose other members are lost must not keep the clients of all other groups out forever.
constexpr Milliseconds patience_without_leader{30000};

}  // namespace

std::shared_ptr<ReadinessWatch> ReadinessWatch::start(runtime::Reactor& reactor,
                                                      NodeInspector& inspector, Health& health,
                                                      const cluster::NodeStatus& node_status,
                                                      const cluster::SnapshotInstalls& snapshots) {
  std::shared_ptr<ReadinessWatch> watch(
      new ReadinessWatch(reactor, inspector, health, node_status, snapshots));
  reactor.post([watch] {
    watch->timer_ = std::make_unique<runtime::Timer>(watch->reactor_);
    watch->timer_->start_every(readiness_poll_period, [raw = watch.get()] { raw->look(); });
    watch->look();
  });
  return watch;
}

ReadinessWatch::ReadinessWatch(runtime::Reactor& reactor, NodeInspector& inspector, Health& health,
                               const cluster::NodeStatus& node_status,
                               const cluster::SnapshotInstalls& snapshots)
    : reactor_(reactor),
      inspector_(inspector),
      health_(health),
      status_(node_status),
      snapshots_(snapshots),
      started_(reactor.now()),
      told_(started_) {}

void ReadinessWatch::stop() {
  reactor_.post([self = shared_from_this()] { self->timer_.reset(); });
}

void ReadinessWatch::look() {
  if (std::exchange(asking_, true)) return;
  inspector_.collect("", inspect::Done<inspect::Group>(
                             [weak = weak_from_this()](std::vector<inspect::Group> groups) {
                               auto self = weak.lock();
                               if (self == nullptr) return;
                               self->reactor_.post([self, groups = std::move(groups)] {
                                 self->asking_ = false;
                                 if (self->timer_ != nullptr) self->on_groups(groups);
                               });
                             }));
}

std::string ReadinessWatch::missing_of(const std::vector<inspect::Group>& groups) {
  std::vector<catalog::GroupInfo> wanted;
  const auto catalog = status_.catalog();
  catalog->for_each_group([&](const catalog::GroupInfo& group) {
    if (!catalog::has_failure_mark(catalog->parameters(), group.id)) wanted.push_back(group);
  });
  cluster::CatchUp found =
      cluster::look_at_replicas(status_.self, wanted, groups, missed_, status_.abstaining());
  if (reactor_.now() >= started_ + patience_without_leader) found.without_leader.clear();
  std::string missing = found.text();
  if (const std::uint64_t fetched = snapshots_.bytes(); fetched != 0 && !missing.empty())
    missing += fmt::format("; {} MiB of snapshots received", fetched >> 20);
  if (const auto left = status_.catch_up(); left.remaining_bytes > 0U && !missing.empty()) {
    missing += fmt::format("; about {} MiB", (*left.remaining_bytes >> 20) + 1);
    if (left.remaining_seconds) missing += fmt::format(" and {} s", *left.remaining_seconds);
    missing += " remain";
  }
  return missing;
}

void ReadinessWatch::on_groups(const std::vector<inspect::Group>& groups) {
  const std::string missing = missing_of(groups);
  health_.set_missing(missing);
  const BootTime now = reactor_.now();
  const auto since = std::chrono::duration_cast<Milliseconds>(now - started_).count();
  if (missing.empty()) {
    runtime::log_info("ready for clients: the replicas are in sync after {} ms", since);
    timer_.reset();
  } else if (now >= told_ + tell_every) {
    told_ = now;
    runtime::log_info("not ready for clients yet: {}", missing);
  }
}

}  // namespace warren
