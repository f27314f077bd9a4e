#include "broker/cluster/lease_renewal.h"

#include <algorithm>
#include <utility>

#include "broker/peers/questions.h"
#include "broker/runtime/log.h"

namespace warren::cluster {

namespace {
// Until the first lease, and after a lost one.
constexpr Milliseconds impatient_renewal{50};
// An unanswered question is asked again.
constexpr Milliseconds time_limit{1000};
constexpr Milliseconds look_for_leader{20};
}  // namespace

LeaseRenewal::LeaseRenewal(Times times, Parts parts)
    : renewal_(times.renewal),
      with_(std::move(parts)),
      timer_(lane().reactor()),
      lease_(times.lease) {}

void LeaseRenewal::begin(SessionId life) {
  life_ = life;
  asking_ = false;
  on_leader();
}

void LeaseRenewal::end() {
  life_.reset();
  timer_.cancel();
  lease_.revoke();
  publish();
}

void LeaseRenewal::on_routed(CatalogIndex index) {
  routed_ = index;
  lease_.applied(index);
  publish();
  report();
}

// A question to the former leader may hang for as long as the lease has left.
void LeaseRenewal::on_leader() {
  reported_ = CatalogIndex();
  asking_ = false;
  report();
  tick();
}

BootTime LeaseRenewal::due(BootTime now) const {
  if (asking_) return asked_ + time_limit;
  if (with_.levels.has_news()) return now;
  const bool renewed = lease_.valid_until() >= asked_ + lease_.duration();
  return asked_ + (renewed ? renewal_ : impatient_renewal);
}

void LeaseRenewal::tick() {
  if (!life_) return;
  const BootTime now = lane().reactor().now();
  with_.levels.tick(now);
  if (due(now) <= now && leader()) renew(now);
  publish();
  timer_.start(std::max<BootTime>(due(now) - now, look_for_leader), [this] { tick(); });
}

void LeaseRenewal::renew(BootTime now) {
  asking_ = true;
  asked_ = now;
  proto::LeaseRequest request;
  request.set_node(life_->node.value);
  request.set_incarnation(life_->incarnation.value);
  request.set_applied(routed_.value);
  with_.levels.say(request, now);
  with_.wire.ask<peers::Lease>(
      leader(), request, time_limit, [this, now, life = *life_](const auto& reply) {
        lane().reactor().post(
            [=, this] { on_reply(life, now, reply.value_or(proto::LeaseReply())); });
      });
}

void LeaseRenewal::on_reply(SessionId life, BootTime asked, const proto::LeaseReply& reply) {
  if (life_ != life) return;
  if (reply.dead()) return with_.on_dead(life);
  if (asked == asked_) asking_ = false;
  if (reply.granted()) {
    with_.levels.hear(reply);
    lease_.granted(asked, CatalogIndex(reply.index()));
  }
  if (const CatalogIndex floor(reply.floor()); floor > floor_) {
    floor_ = floor;
    with_.lanes.for_each([floor](Lane& each, Outlet&) { each.queues().set_floor(floor); });
  }
  tick();
}

void LeaseRenewal::publish() {
  const BootTime now = lane().reactor().now();
  // Since the last look it may have ended: a program may have seen that, and wait.
  const bool lapsed = with_.standing.routes_until.exchange(lease_.valid_until()) <= now;
  const bool was_routable = std::exchange(routable_, lease_.valid(now));
  if (routable_ && lapsed)
    with_.lanes.for_each([](Lane&, Outlet& outlet) { outlet.on_routable(); });
  else if (was_routable && lapsed && life_)
    runtime::log_warning(
        "no routing lease: publishes wait until the catalog's leader answers again");
}

// A declare-ok waits for this word, so it goes at once; one at a time.
void LeaseRenewal::report() {
  const auto status = lane().groups().status(catalog_group_id);
  if (reporting_ || !life_ || reported_ >= routed_ || !status || !status->leader) return;
  reporting_ = true;
  reported_ = routed_;
  proto::AppliedRequest request;
  request.set_node(life_->node.value);
  request.set_incarnation(life_->incarnation.value);
  request.set_applied(reported_.value);
  with_.wire.ask<peers::Applied>(NodeId(status->leader.node), request, time_limit,
                                 [this](const auto&) {
                                   lane().reactor().post([this] {
                                     reporting_ = false;
                                     report();
                                   });
                                 });
}

}  // namespace warren::cluster
