#include "broker/cluster/catch_up/catch_up_watch.h"

#include <algorithm>
#include <utility>

#include "broker/catalog/failed_groups.h"
#include "broker/catalog/level_6.h"
#include "broker/cluster/catch_up/missing_bytes.h"
#include "broker/cluster/catch_up/receive_rate.h"
#include "broker/cluster/lane/gather.h"
#include "broker/cluster/placement/membership.h"
#include "broker/cluster/placement/size_watch.h"
#include "broker/peers/ask_all.h"
#include "broker/peers/queries.h"

namespace warren::cluster {

namespace {

constexpr Milliseconds catch_up_period{2000}, missing_bytes_timeout{1500};
// An empty node learns its rate from the catalog, and its transfers begin at the same time.
constexpr Milliseconds catch_up_period_at_start{50};

proto::ReplicaBehind describe_behind(Lane& lane, GroupId id) {
  proto::ReplicaBehind row;
  row.set_group(id.value);
  queue_group::QueueReplica* replica = lane.queues().find(id);
  if (replica == nullptr) return row;
  row.set_applied(replica->state().applied().value);
  row.set_stored_bytes(replica_bytes(replica->state().machine()));
  row.set_live_entries(replica->state().machine().live_entries().size());
  if (const auto staged = lane.groups().store().staged(raft_group::raft_id(id)))
    row.set_staged_bytes(staged->bytes);
  return row;
}

// The queue groups of this lane whose replica on `node` is behind, or does not exist yet.
std::vector<proto::ReplicaBehind> groups_behind(Lane& lane, const Lanes& lanes,
                                                const catalog::Snapshot& catalog, NodeId node) {
  std::vector<proto::ReplicaBehind> behind;
  catalog.for_each_group([&](const catalog::GroupInfo& info) {
    if (info.id == catalog_group_id || &lanes.of(info.id) != &lane ||
        info.desired_on(node) == nullptr ||
        catalog::has_failure_mark(catalog.parameters(), info.id))
      return;
    const raft_group::Group* group = lane.groups().find(info.id);
    if (group == nullptr || !group->is_current(lane.reactor().now()))
      behind.push_back(describe_behind(lane, info.id));
  });
  return behind;
}

// Returns nullopt until the member has answered this leader. One that the group has not added yet
// needs a whole snapshot.
std::optional<MemberPosition> position_of_member(const raft_group::GroupListing& listing,
                                                 const raft_group::Group& group,
                                                 raft::MemberId member) {
  if (member == listing.status.leader) return MemberPosition{listing.status.commit};
  const auto at = std::ranges::find(listing.progress, member, &raft::MemberProgress::member);
  if (at == listing.progress.end()) return MemberPosition{raft::Index(), true};
  const std::optional<raft::Index> held = group.held_by(member);
  if (!held) return std::nullopt;
  return MemberPosition{std::max(*held, at->match), at->in_snapshot};
}

std::vector<proto::ReplicaSize> missing_in_led_groups(Lane& lane, const catalog::Snapshot& catalog,
                                                      const proto::MissingBytesRequest& request) {
  std::vector<proto::ReplicaSize> rows;
  for (const raft_group::GroupListing& listing : lane.groups().listing()) {
    const auto behind =
        std::ranges::find(request.replicas(), listing.group.value, &proto::ReplicaBehind::group);
    if (behind == request.replicas().end()) continue;
    const catalog::GroupInfo* info = catalog.group(listing.group);
    const auto* assignment = info ? info->desired_on(NodeId(request.node())) : nullptr;
    queue_group::QueueReplica* replica = lane.queues().find(listing.group);
    if (assignment == nullptr || replica == nullptr || !replica->leads()) continue;
    const raft_group::Group& group = *lane.groups().find(listing.group);
    auto position = position_of_member(listing, group, member_of(*assignment));
    if (!position) continue;
    position->applied = raft::Index(behind->applied());
    position->stored_bytes = behind->stored_bytes();
    position->live_entries = behind->live_entries();
    position->staged_bytes = behind->staged_bytes();
    const queue::Machine& machine = replica->state().machine();
    proto::ReplicaSize& row = rows.emplace_back();
    row.set_group(listing.group.value);
    row.set_size_bytes(missing_bytes({machine.live_entries(), replica_bytes(machine), listing.first,
                                      listing.status.commit, group.meter().mean_entry_bytes()},
                                     *position));
  }
  return rows;
}

}  // namespace

CatchUpWatch::CatchUpWatch(Parts parts) : with_(parts), timer_(reactor()) {}

void CatchUpWatch::start() {
  with_.wire.answers().on<peers::MissingBytes>([this](const auto& request, const auto& respond) {
    const auto catalog = with_.node_status.catalog();
    if (!catalog) return respond({});
    gather<proto::ReplicaSize>(
        with_.lanes,
        [catalog, request](Lane& lane) { return missing_in_led_groups(lane, *catalog, request); },
        [respond](const auto& rows) {
          proto::MissingBytesReply reply;
          reply.mutable_groups()->Add(rows.begin(), rows.end());
          respond(reply);
        });
  });
  reactor().post([this] { look(); });
}

void CatchUpWatch::stop() {
  reactor().post([this] { timer_.cancel(); });
}

void CatchUpWatch::look() {
  timer_.start(with_.node_status.serving ? catch_up_period : catch_up_period_at_start,
               [this] { look(); });
  const auto catalog = with_.node_status.catalog();
  if (!catalog) return;
  const NodeId self = with_.node_status.self;
  const std::uint64_t rate = receive_rate(catalog->parameters(), catalog->roster(), self);
  if (std::exchange(state_.rate, rate) != rate) {
    with_.installs.set_rate(rate);
    constexpr std::uint64_t ticks_per_second = 100;
    with_.lanes.for_each([rate](Lane& lane, EventSink&) {
      lane.groups().driver().set_replay_pace(rate / ticks_per_second);
    });
    time_left_ = {};
  }
  if (std::exchange(is_asking_, true)) return;
  // A starting node may have an old catalog, and a leader of 0.5.0 gives no estimate.
  if (!with_.node_status.serving || !catalog->allows(catalog::level_6))
    return end_round(std::nullopt, std::nullopt);
  gather<proto::ReplicaBehind>(
      with_.lanes,
      [this, catalog, self](Lane& lane) {
        return groups_behind(lane, with_.lanes, *catalog, self);
      },
      runtime::posting<std::vector<proto::ReplicaBehind>>(
          reactor(), [this](const auto& behind) { ask_leaders(behind); }));
}

void CatchUpWatch::ask_leaders(const std::vector<proto::ReplicaBehind>& behind) {
  if (!timer_.is_active()) return;
  if (behind.empty()) {
    time_left_ = {};
    return end_round(0, 0);
  }
  proto::MissingBytesRequest request;
  request.set_node(with_.node_status.self.load().value);
  request.mutable_replicas()->Add(behind.begin(), behind.end());
  peers::ask_all<peers::MissingBytes>(
      with_.wire, request, missing_bytes_timeout,
      runtime::posting<std::vector<proto::MissingBytesReply>>(
          reactor(),
          [this, groups = behind.size()](const auto& replies) { on_replies(groups, replies); }));
}

void CatchUpWatch::on_replies(std::size_t groups,
                              const std::vector<proto::MissingBytesReply>& replies) {
  MissingByGroup missing;
  // A deposed leader may answer too, and knows of less progress.
  for (const proto::MissingBytesReply& reply : replies)
    for (const proto::ReplicaSize& row : reply.groups()) {
      std::uint64_t& bytes = missing.emplace(GroupId(row.group()), row.size_bytes()).first->second;
      bytes = std::min(bytes, row.size_bytes());
    }
  // A sum without some group would be too small.
  if (missing.size() < groups) return end_round(std::nullopt, std::nullopt);
  time_left_.add(std::move(missing), reactor().now());
  end_round(time_left_.bytes(), time_left_.seconds());
}

void CatchUpWatch::end_round(std::optional<std::uint64_t> bytes,
                             std::optional<std::uint64_t> seconds) {
  is_asking_ = false;
  state_.remaining_bytes = bytes;
  state_.remaining_seconds = seconds;
  with_.node_status.set_catch_up(state_);
}

}  // namespace warren::cluster
