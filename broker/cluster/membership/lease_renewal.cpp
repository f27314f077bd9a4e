#include "broker/cluster/membership/lease_renewal.h"

#include <algorithm>
#include <utility>

#include "broker/cluster/placement/lagging_leader.h"
#include "broker/runtime/aligned_wait.h"
#include "broker/runtime/log.h"

namespace warren::cluster {

namespace {
// The renewal interval until the first lease is granted, and after a lease was lost.
constexpr Milliseconds impatient_renewal{50};
// An unanswered request is repeated after this time.
constexpr Milliseconds renewal_timeout{1000};
constexpr Milliseconds look_for_leader{20};
// Far longer than a sync takes. A node that is merely slow keeps its lease, and slows declares
// down.
constexpr Milliseconds catalog_write_patience{500};
}  // namespace

LeaseRenewal::LeaseRenewal(Times times, Parts parts)
    : renewal_(times.renewal),
      with_(std::move(parts)),
      timer_(lane().reactor()),
      lease_(times.lease) {}

void LeaseRenewal::begin(SessionId session_id) {
  session_id_ = session_id;
  asking_ = false;
  on_leader();
}

void LeaseRenewal::end() {
  session_id_.reset();
  timer_.cancel();
  lease_.revoke(lane().reactor().now());
  publish();
}

void LeaseRenewal::on_routed(CatalogIndex index) {
  routed_ = index;
  watch_disk(lane().reactor().now());
  lease_.applied(index);
  publish();
  report();
}

// Do not wait for a request to the former leader: it may hang until the lease has expired.
void LeaseRenewal::on_leader() {
  reported_ = CatalogIndex();
  asking_ = false;
  report();
  tick();
}

BootTime LeaseRenewal::due(BootTime now) const {
  if (asking_) return asked_ + renewal_timeout;
  if (with_.levels.has_update()) return now;
  const bool renewed = lease_.valid_until() >= asked_ + lease_.duration();
  // With a stalled disk, this node will soon get no more entries, and only a refusal reveals that.
  return asked_ + (renewed && !is_disk_stalled(now) ? renewal_ : impatient_renewal);
}

void LeaseRenewal::tick() {
  if (!session_id_) return;
  const BootTime now = lane().reactor().now();
  with_.levels.tick(now);
  watch_disk(now);
  if (due(now) <= now && leader()) renew(now);
  publish();
  // Nodes that renew at the same moment share the leader's heartbeat rounds.
  const BootTime aligned = runtime::aligned_wait(renewal_, lane().reactor().wall_ms());
  const bool renews_early = !asking_ && aligned < due(now) - now;
  const BootTime wait = renews_early ? aligned : due(now) - now;
  timer_.start(std::max<BootTime>(wait, look_for_leader), [this, renews_early] {
    if (renews_early && leader()) renew(lane().reactor().now());
    tick();
  });
}

void LeaseRenewal::renew(BootTime now) {
  asking_ = true;
  asked_ = now;
  proto::LeaseRequest request;
  request.set_node(session_id_->node.value);
  request.set_incarnation(session_id_->incarnation.value);
  request.set_applied(routed_.value);
  if (released_.term() != 0) *request.mutable_released() = released_;
  with_.levels.say(request, now);
  with_.wire.ask<peers::Lease>(leader(), request, renewal_timeout,
                               [this, now, session_id = *session_id_](const auto& reply) {
                                 lane().reactor().post([=, this] {
                                   on_reply(session_id, now, reply.value_or(proto::LeaseReply()));
                                 });
                               });
}

void LeaseRenewal::on_reply(SessionId session_id, BootTime asked, const proto::LeaseReply& reply) {
  if (session_id_ != session_id) return;
  if (reply.dead()) return with_.on_dead(session_id);
  if (asked == asked_) asking_ = false;
  is_refused_ = reply.has_refusal();
  if (reply.granted()) {
    with_.levels.hear(reply, asked);
    released_.Clear();
    lease_.granted(asked, CatalogIndex(reply.index()));
  }
  const BootTime now = lane().reactor().now();
  if (is_refused_ && is_disk_stalled(now)) release(reply.refusal());
  // A node that is starting is behind for a moment, before its first lease.
  const bool has_expired = lease_.valid_until() != BootTime(0) && !lease_.valid(now);
  if (is_refused_ && (has_expired || is_disk_stalled(now)))
    with_.lanes.for_each([](Lane& each, EventSink&) { hand_over_queue_groups(each); });
  if (const CatalogIndex floor(reply.floor()); floor > floor_) {
    floor_ = floor;
    lane().sessions().set_floor(floor);
    with_.lanes.for_each([floor](Lane& each, EventSink&) { each.queues().set_floor(floor); });
  }
  tick();
}

void LeaseRenewal::watch_disk(BootTime now) {
  const auto status = lane().groups().status(catalog_group_id);
  if (!status || status->durable >= status->last)
    unsynced_.since = never;
  else if (unsynced_.since == never || status->durable != unsynced_.durable)
    unsynced_ = {status->durable, now};
}

bool LeaseRenewal::is_disk_stalled(BootTime now) const {
  return now - catalog_write_patience >= unsynced_.since;
}

// Declares on the other nodes would otherwise wait until the lease has expired. The leader is told
// only when every reactor has finished what it was routing.
void LeaseRenewal::release(const proto::LeaseRefusal& refusal) {
  if (refusal.term() == released_.term() && refusal.grants() == released_.grants()) return;
  lease_.revoke(lane().reactor().now());
  publish();
  with_.lanes.for_each(
      [](Lane&, EventSink&) {},
      [this, refusal] { lane().reactor().post([this, refusal] { released_ = refusal; }); });
}

void LeaseRenewal::publish() {
  const BootTime now = lane().reactor().now();
  if (with_.node_status.routes_until.load() <= now) ++with_.node_status.lease_lapses;
  // The lease may have expired since the last check, and a client may have seen that and be
  // waiting.
  const bool lapsed = with_.node_status.routes_until.exchange(lease_.valid_until()) <= now;
  const bool was_routable = std::exchange(routable_, lease_.valid(now));
  if (routable_ && lapsed) with_.lanes.for_each([](Lane&, EventSink& sink) { sink.on_routable(); });
  if (!was_routable || routable_ || !session_id_) return;
  if (is_refused_)
    runtime::log_warning(
        "no routing lease: this node has fallen behind the definitions of the other nodes, so "
        "publishes and deliveries wait. Check its disk");
  else
    runtime::log_warning(
        "no routing lease: this node cannot reach the metadata leader, so publishes and "
        "deliveries wait. Check the other nodes and the network");
}

// A declare-ok waits for this report, so it is sent immediately. Only one is in flight at a time.
void LeaseRenewal::report() {
  const auto status = lane().groups().status(catalog_group_id);
  if (reporting_ || !session_id_ || reported_ >= routed_ || !status || !status->leader) return;
  reporting_ = true;
  reported_ = routed_;
  proto::AppliedRequest request;
  request.set_node(session_id_->node.value);
  request.set_incarnation(session_id_->incarnation.value);
  request.set_applied(reported_.value);
  with_.wire.ask<peers::Applied>(NodeId(status->leader.node), request, renewal_timeout,
                                 [this](const auto&) {
                                   lane().reactor().post([this] {
                                     reporting_ = false;
                                     report();
                                   });
                                 });
}

}  // namespace warren::cluster
