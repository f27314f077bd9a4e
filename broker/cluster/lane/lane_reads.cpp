#include "broker/cluster/lane/lane_reads.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "broker/queue_group/queue_replicas.h"
#include "broker/queue_group/reads/page_plan.h"
#include "broker/queue_group/reads/replica_reads.h"

namespace warren::cluster {

using queue_group::ReplicaReads;

namespace {

// Large pages and turns save CPU, but a confirm may have to wait for one. They are used only after
// this time without a publisher on the node.
constexpr Milliseconds quiet_after_publish{1000};
constexpr std::uint32_t page_bytes_beside_publishers = 256u << 10;

}  // namespace

LaneReads::LaneReads(const LaneConfig& config, const Parts& parts, std::function<void()> wake)
    : parts_(parts),
      turn_bytes_(config.turn_bytes),
      setting_(std::make_unique<queue_group::LoadSetting>(parts.store, config.leader.cache_room,
                                                          std::move(wake))),
      pace_(parts.reactor, config.publishing),
      publishing_(config.publishing) {
  set_cache_bytes(config.budget.entry_cache_bytes / config.count);
}

LaneReads::~LaneReads() = default;

void LaneReads::set_cache_bytes(std::size_t bytes) {
  setting_->room->limit = bytes / 2;
}

void LaneReads::ask(const queue_group::ReplicaQuery& query, queue_group::ReplicaAsker asker) {
  const raft_group::Group* group = parts_.groups.find(query.group);
  queue_group::QueueReplica* replica = parts_.queues.find(query.group);
  if (is_stopped_ || group == nullptr || replica == nullptr || !group->is_readable())
    return asker.done({});
  auto& reads = replicas_[query.group];
  if (!reads)
    reads = std::make_unique<ReplicaReads>(query.group, parts_.groups, *replica, *setting_);
  const BootTime now = parts_.reactor.now();
  queue_group::ReplicaQuery limited = query;
  // A subscription continues after a page of any size. Other readers have planned theirs.
  if (query.waits() && now < quiet_from_)
    limited.read.max_bytes = std::min(query.read.max_bytes, page_bytes_beside_publishers);
  reads->ask(std::move(limited), std::move(asker), now);
}

bool LaneReads::serve(BootTime now, bool is_awaited) {
  const std::size_t paced = pace_.begin_turn(is_awaited);
  if (*publishing_ > 0) quiet_from_ = now + quiet_after_publish;
  if (replicas_.empty()) return false;
  std::erase_if(replicas_, [now](const auto& item) {
    ReplicaReads& reads = *item.second;
    if (reads.is_usable() && !reads.is_idle(now)) return false;
    reads.refuse_all();
    return true;
  });
  std::size_t left = turn_bytes_;
  bool more = serve_in_turns(&ReplicaReads::serve_recent, last_recent_, now, left);
  if (paced == 0) return more;
  std::size_t old_left = now < quiet_from_ ? paced : queue_group::max_page_bytes;
  more |= serve_in_turns(&ReplicaReads::serve_old, last_old_, now, old_left);
  pace_.end_turn(std::min(old_left, paced), setting_->wake);
  return more;
}

// Each turn begins with another group, which has the first claim to the budget and the disk.
bool LaneReads::serve_in_turns(Serve serve, GroupId& last, BootTime now, std::size_t& left) {
  bool more = false;
  auto at = replicas_.upper_bound(last);
  for (std::size_t i = 0; i < replicas_.size(); ++i, ++at) {
    if (at == replicas_.end()) at = replicas_.begin();
    if (i == 0) last = at->first;
    more |= std::invoke(serve, *at->second, now, left);
  }
  return more;
}

void LaneReads::remove(GroupId group) {
  if (const auto removed = replicas_.extract(group)) removed.mapped()->refuse_all();
}

void LaneReads::stop() {
  is_stopped_ = true;
  pace_.stop();
  while (!replicas_.empty())
    remove(replicas_.begin()->first);
}

}  // namespace warren::cluster
