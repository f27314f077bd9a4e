#include "broker/cluster/lane/lane.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "broker/catalog/restored_cluster.h"
#include "broker/cluster/failures/suspended_leader.h"
#include "broker/cluster/lane/lane_snapshot_source.h"
#include "broker/runtime/log.h"

namespace warren::cluster {

namespace {

using queue_group::CameFrom;

// Inputs that a turn produces for itself (a session's batch for a group led here) are processed in
// the same turn, within these limits so that sockets are not starved.
constexpr int rounds_a_turn = 8;
constexpr Milliseconds turn_time{1};

// Logs each election once. The first leader that a voter sees is part of a normal start, and a
// group that stays without a leader is reported by QuorumWatch.
class LeaderLog {
 public:
  LeaderLog(const NodeStatus& node_status, DiskId disk) : node_status_(node_status), disk_(disk) {}

  void on_status(GroupId group, const raft::Status& status) {
    if (!status.configuration_committed) return;
    if (!status.leader)
      return runtime::log_debug("group {}: no leader in term {}", group.value, status.term.value);
    const raft::Term before = std::exchange(logged_[group], status.term);
    if (before == status.term) return;
    const std::string leader = node_status_.name_of(NodeId(status.leader.node));
    const auto& voters = status.configuration.voters;
    if (before != raft::Term())
      runtime::log_info("group {}: the new leader is {} (term {})", group.value, leader,
                        status.term.value);
    else if (group == catalog_group_id ||  // A joining node does not know the leader's name yet.
             std::ranges::count(voters, disk_.value, &raft::MemberId::disk) != 0)
      runtime::log_debug("group {}: the leader is {} (term {})", group.value, leader,
                         status.term.value);
    else  // Fault-injection scripts wait for the start of this line, including the node's id.
      runtime::log_info("group {}: term {}, leader node {} ({}); this node follows as a learner",
                        group.value, status.term.value, status.leader.node, leader);
  }

 private:
  const NodeStatus& node_status_;
  const DiskId disk_;
  std::map<GroupId, raft::Term> logged_;
};

}  // namespace

Lane::Lane(runtime::Scheduler& reactor, LaneConfig config, raft_group::GroupStore& store,
           const LaneSurroundings& around)
    : reactor_(reactor),
      config_(std::move(config)),
      around_(around),
      outgoing_(config_.self, config_.index, around.wire, around.sinks),
      queues_(config_.leader,
              [this](GroupId group, queue_group::Event event) {
                reactor_.post([this, group, event = std::move(event)]() mutable {
                  const auto work = [&] {
                    around_.sinks[config_.index]->on_event(group, std::move(event));
                  };
                  if (auto* replica = queues_.find(group)) return replica->as_leader(work);
                  work();
                });
              }),
      groups_(config_.groups, store, *this, as_owner()),
      sessions_(config_, {config_.self, groups_, around.wire},
                {reactor, around.node_status, outgoing_, around.define}),
      mover_(config_, {groups_, sessions_.leaders(), around.node_status, around.define}),
      failures_({groups_, sessions_.leaders(), around.node_status, around.define,
                 [this](GroupId group) { conclude_parts(*this, group); }}),
      ticks_(reactor, config_.groups.raft, [this] { wake(); }),
      old_data_(reactor, config_.awaiting),
      reads_(config_, {reactor, groups_, queues_, store}, [this] { wake(); }) {}

raft_group::GroupSet::Owner Lane::as_owner() {
  const auto make_replica = [this](GroupId group,
                                   raft_group::Ports& ports) -> raft_group::Replica& {
    if (group != catalog_group_id) {
      queue_group::QueueReplica& replica = queues_.make(group, ports);
      replica.report_to(*config_.session.publish_room->light_publishers);
      return replica;
    }
    catalog_ = std::make_unique<catalog_group::CatalogReplica>(
        ports, config_.lease, around_.on_catalog, config_.catalog_observer);
    return *catalog_;
  };
  const auto log = std::make_shared<LeaderLog>(around_.node_status, config_.disk);
  const auto on_status = [this, log](GroupId group, const raft::Status& status) {
    log->on_status(group, status);
    sessions_.on_leader(group, NodeId(status.leader.node));
    around_.on_status(group, status);
  };
  const auto on_removed = [this](GroupId group) {
    reads_.remove(group);
    queues_.remove(group);
    around_.on_status(group, {});
  };
  return {make_replica, std::bind_front(&Lane::to_session, this), on_status, on_removed,
          [this] { return around_.wire.unheard_nodes(); }};
}

void Lane::start() {
  ticks_.start();
  wake();
}

void Lane::stop() {
  failures_.stop();
  ticks_.stop();
  old_data_.stop();
  reads_.stop();
  end_incarnation();
}

void Lane::resize_cache(std::size_t added_bytes, std::size_t divisor) {
  const std::size_t bytes =
      (config_.budget.entry_cache_bytes + added_bytes) / config_.count / divisor;
  config_.leader.cache_room->set_limit(bytes);
  reads_.set_cache_bytes(bytes);
}

Lane& Lane::wake() {
  if (turn_ == Turn::running) turn_ = Turn::again;
  if (turn_ != Turn::none) return *this;
  turn_ = Turn::due;
  const BootTime now = reactor_.now();
  if (const std::int64_t owed = ticks_.take_owed(now)) {
    groups_.tick(owed, now);
    mover_.tick(now);
    failures_.tick(now);
  }
  reactor_.at_turn_end([this] { turn(); });
  return *this;
}

// Each reactor is notified at most twice, so that confirms do not wait for delivery work.
void Lane::turn() {
  turn_ = ticks_.run() ? Turn::running : Turn::none;
  if (turn_ == Turn::none) return;
  raft_group::Now now = time();
  const BootTime until = now.boot + turn_time;
  turn_sessions(now.boot);
  bool more = decide(now);
  for (int round = 1; more && round < rounds_a_turn && now.boot < until; ++round)
    more = decide(now = time());
  outgoing_.send();
  more |= deliver(reactor_.now());
  outgoing_.send();
  if (std::exchange(turn_, Turn::none) == Turn::again || more)
    reactor_.post([this] { wake(); });
  else
    sleep(now.boot);
}

bool Lane::decide(raft_group::Now now) {
  bool more = groups_.turn(now);
  if (queue_group::LocalGroup* local = queues_.local()) {
    local->on_wall_clock(now);
    if (local->wants_unheard_nodes()) local->on_unheard(around_.wire.unheard_nodes(), now.boot);
    more |= local->turn(now.boot);
  }
  return turn_sessions(now.boot) || more;
}

// Returns true if messages were passed to leaders on this lane.
bool Lane::turn_sessions(BootTime now) {
  if (const auto ended = sessions_.turn(now)) around_.on_incarnation_ended(*ended);
  session::ToHosts own = outgoing_.take_own();
  if (own.empty()) return false;
  to_leaders(config_.self, std::move(own), now);
  return true;
}

bool Lane::deliver(BootTime now) {
  std::size_t left = config_.turn_bytes;
  bool more = queues_.deliver(CameFrom::log, now, left);
  const bool is_awaited = queues_.awaited();
  more |= reads_.serve(now, is_awaited || config_.session.publish_room->bytes > 0);
  if (left = old_data_.begin_turn(is_awaited); left > 0) {
    more |= queues_.deliver(CameFrom::disk, now, left);
    old_data_.end_turn(left, [this] { wake(); });
  }
  return turn_sessions(now) || more;
}

void Lane::sleep(BootTime turned) {
  // Not `turned`: a leader whose quorum expired during the turn still holds its deliveries.
  if (!old_data_.is_paused()) queues_.sleep(reactor_.now());
  BootTime first = groups_.next_deadline();
  if (auto* local = queues_.local()) first = std::min(first, local->replica().next_deadline());
  const bool rests = sessions_.rest() && mover_.rests();
  ticks_.sleep(rests ? groups_.driver().ticks_until_due() : 1, first, turned);
}

void Lane::begin_incarnation(SessionId session_id) {
  wake().sessions_.begin(session_id);
  mover_.begin_incarnation(reactor_.now());
  if (config_.has(local_group_of(config_.self)))
    queues_.begin_local(session_id, std::bind_front(&Lane::to_session, this), time());
}

void Lane::end_incarnation() {
  wake().sessions_.end();
  queues_.end_local();
  outgoing_.send();
}

void Lane::set_catalog(const std::shared_ptr<const catalog::Snapshot>& catalog,
                       const catalog::Effects& effects) {
  const bool places_groups = effects.unknown || !effects.placement_changed.empty();
  groups_.set_standstills(catalog::standstills(*catalog));
  wake().queues_.set_catalog(catalog, effects);
  sessions_.set_catalog(catalog);
  if (places_groups && ticks_.run()) mover_.on_placement(reactor_.now());
}

void Lane::receive(NodeId from, session::ToHosts messages) {
  wake().to_leaders(from, std::move(messages), reactor_.now());
}

void Lane::receive(NodeId from, session::ToClients messages) {
  wake();
  for (auto& [group, message] : messages)
    sessions_.on_message(from, group, std::move(message));
}

void Lane::on_peer(NodeId node, peers::PeerEvent event) {
  wake().sessions_.on_peer(node, event);
  if (event == peers::PeerEvent::raft_lost) groups_.driver().on_stream_reset(node.value);
  if (event != peers::PeerEvent::sessions_lost) return;
  groups_.on_lost(node, reactor_.now());
  if (auto* local = queues_.local()) local->replica().on_lost(node, reactor_.now());
}

void Lane::to_leaders(NodeId from, session::ToHosts messages, BootTime now) {
  queue_group::LocalGroup* local = queues_.local();
  for (auto& [group, message] : messages) {
    if (message.session.node != from) continue;
    if (local != nullptr && group == local->id())
      local->on_message(std::move(message), now);
    else
      groups_.on_message(group, std::move(message), now);
  }
}

void Lane::to_session(GroupId group, session::ToClient message) {
  if (message.session.node != config_.self) return outgoing_.add(group, std::move(message));
  sessions_.on_message(config_.self, group, std::move(message));
}

void Lane::send(std::uint32_t node, std::vector<raft::Message> urgent,
                std::vector<raft::Message> bulk) {
  around_.wire.send(NodeId(node), urgent, bulk);
}

void Lane::send_snapshot(raft::GroupId group, raft::Term term, raft::MemberId to) {
  const auto sent = [this, group, to](raft::Index index, bool ok) {
    reactor_.post([=, this] { wake().groups_.on_snapshot_sent(group, to, index, ok); });
  };
  const GroupId id(group.value);
  around_.wire.send_snapshot({id, term, to, sent, around_.node_status.name_of(NodeId(to.node)),
                              snapshot_source(*this, id, term, to)});
}

}  // namespace warren::cluster
