#include "broker/inspect/node/usage/usage_walk.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include "broker/catalog/controls/storage_limit.h"
#include "broker/inspect/node/lane_rows.h"
#include "broker/inspect/node/size_walk.h"
#include "broker/inspect/usage/usage_totals.h"
#include "broker/runtime/system_clock.h"
#include "broker/service/client.h"
#include "broker/service/memory/eviction.h"
#include "broker/service/stats/traffic.h"

namespace warren::inspect {

namespace {

constexpr std::size_t usage_queues_per_slice = 1000;

// Visits the reactors one after the other, so it needs no lock.
class UsageWalk : public std::enable_shared_from_this<UsageWalk> {
 public:
  UsageWalk(UsageSources sources, metrics::Moments moments, std::function<void(NodeUsage)> done)
      : sources_(std::move(sources)), moments_(moments), done_(std::move(done)) {}

  void visit_lane() {
    if (index_ == sources_.lanes.size()) return finish();
    lane().reactor().post([self = shared_from_this()] { self->read_lane(); });
  }

 private:
  cluster::Lane& lane() const { return sources_.lanes.at(index_); }

  void read_lane();
  void read_clients(const service::ReactorContext& context);
  void read_dead_letters(GroupId group);
  void read_slice(std::size_t from);
  void finish();

  const UsageSources sources_;
  const metrics::Moments moments_;
  const std::function<void(NodeUsage)> done_;
  std::size_t index_ = 0;
  std::shared_ptr<const catalog::Snapshot> catalog_;  // keeps the next member valid
  std::vector<const catalog::QueueInfo*> queues_;     // hidden ones too
  std::map<std::string, UsageFigures> vhosts_, users_;
  std::map<GroupId, std::map<std::string, std::uint64_t>> stored_;  // has all led groups
};

void UsageWalk::read_lane() {
  if (index_ == 0) {
    catalog_ = lane().sessions().leaders().catalog;
    catalog_->visit_queue_changes(
        catalog::Snapshot(),
        [this](const catalog::QueueInfo*, const catalog::QueueInfo* is) { queues_.push_back(is); });
  }
  if (index_ < sources_.contexts.size()) read_clients(*sources_.contexts[index_]);
  for (const GroupId group : led_queue_groups(lane()))
    read_dead_letters(group);
  read_slice(0);
}

void UsageWalk::read_clients(const service::ReactorContext& context) {
  for (const auto& [name, traffic] : context.traffic().vhosts())
    traffic->use.add_to(vhosts_[name].traffic, moments_);
  for (const auto& [name, traffic] : context.traffic().users())
    traffic->use.add_to(users_[name].traffic, moments_);
  for (service::Client* client : context.clients()) {
    service::Login& login = client->login();
    if (!login.is_connection()) continue;
    const UsageFigures one{
        {}, 1, login.quota().channels(), service::estimated_memory(*client, false)};
    vhosts_[login.vhost()] += one;
    users_[login.user().name] += one;
  }
}

// Dead letters are found by their route, because they outlive their queue.
void UsageWalk::read_dead_letters(GroupId group) {
  std::map<std::string, std::uint64_t>& stored = stored_[group];
  const queue::DeadLetters& letters = lane().queues().find(group)->state().machine().dead_letters();
  letters.for_each_queue([&](QueueId id, const queue::DeadLettering& route) {
    const queue::DeadLetters::Source& source = *letters.find(id);
    stored[route.vhost] += source.octets + source.waiting * catalog::stored_message_overhead_bytes;
  });
}

void UsageWalk::read_slice(std::size_t from) {
  const std::size_t end = std::min(from + usage_queues_per_slice, queues_.size());
  for (std::size_t i = from; i < end; ++i) {
    const catalog::QueueInfo& info = *queues_[i];
    queue_group::QueueReplica* replica = lane().queues().find(info.group);
    const queue::QueueRecord* record =
        replica == nullptr ? nullptr : replica->state().machine().find(info.id);
    if (record == nullptr) continue;
    const std::uint64_t omitted =
        sources_.omits_messages ? record->messages.memory_octets() + record->delayed.memory_octets()
                                : 0;
    vhosts_[info.vhost].memory_bytes += memory_of(record) - omitted;
    if (const auto led = stored_.find(info.group); led != stored_.end())
      led->second[info.vhost] += bytes_stored_in(*record);
  }
  if (end < queues_.size())
    return lane().reactor().post([self = shared_from_this(), end] { self->read_slice(end); });
  ++index_;
  visit_lane();
}

void UsageWalk::finish() {
  NodeUsage report{sources_.node};
  users_.erase("");  // the node itself
  for (auto& [name, figures] : vhosts_)
    report.vhosts.push_back({name, std::move(figures)});
  for (auto& [name, figures] : users_)
    report.users.push_back({name, std::move(figures)});
  for (const auto& [group, by_vhost] : stored_) {
    report.led_groups.push_back(group);
    for (const auto& [vhost, bytes] : by_vhost)
      if (bytes > 0) report.stored.push_back({group, vhost, bytes});
  }
  done_(std::move(report));
}

}  // namespace

void walk_usage(UsageSources sources, metrics::Moments moments,
                std::function<void(NodeUsage)> done) {
  std::make_shared<UsageWalk>(std::move(sources), moments, std::move(done))->visit_lane();
}

// A node of release 0.5.0 answers without a report, and so counts as missing.
void collect_usage(ScatterGather& gather, const cluster::NodeStatus& status, const Scope& scope,
                   Done<OwnerUsage> done) {
  gather.counts<NodeUsage>({.asked = std::to_underlying(QueryKind::owner_usage),
                            .sampling = {.flow = {metrics::period_at(runtime::wall_ms_now())}}},
                           [&status, on_unanswered = scope.on_unanswered,
                            done = std::move(done)](const std::vector<NodeUsage>& reports) mutable {
                             const auto catalog = status.catalog();
                             if (!catalog) return done({});
                             if (on_unanswered)
                               on_unanswered(nodes_without_usage(*catalog, reports));
                             done(total_usage(*catalog, reports));
                           });
}

}  // namespace warren::inspect
