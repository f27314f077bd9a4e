#include "broker/inspect/node/lane_rows.h"

#include <algorithm>
#include <utility>

#include "broker/catalog/failed_groups.h"
#include "broker/catalog/policy/queue_settings.h"
#include "broker/inspect/node/queue_watch.h"

namespace warren {

namespace {}  // namespace

QueueStats& QueueStats::operator+=(const QueueStats& other) {
  ready += other.ready;
  unacknowledged += other.unacknowledged;
  consumers += other.consumers;
  bytes += other.bytes;
  delayed += other.delayed;
  dead += other.dead;
  retained += other.retained;
  more.lengths += other.more.lengths;
  return *this;
}

QueueStats stats_of(const queue::QueueCounts& counts, const std::string& node) {
  return {counts.queue,       node,           counts.ready, counts.unacknowledged, counts.consumers,
          counts.ready_bytes, counts.delayed, counts.dead};
}

const catalog::Snapshot& catalog_of(cluster::Lane& lane) {
  return *lane.sessions().leaders().catalog;
}

std::vector<QueueStats> tallies_of(cluster::Lane& lane, const std::string& node) {
  std::vector<QueueStats> tallies;
  catalog_of(lane).visit_queues([&](const catalog::QueueInfo& queue) {
    if (const auto counts = listed_counts(lane, queue)) tallies.push_back(stats_of(*counts, node));
  });
  return tallies;
}

std::vector<ActiveConsumer> active_consumers_of(cluster::Lane& lane) {
  std::vector<ActiveConsumer> rows;
  catalog_of(lane).visit_queues([&](const catalog::QueueInfo& queue) {
    const queue_group::QueueLeader* leader = lane.queues().leader(queue.group);
    if (leader == nullptr || !catalog::is_single_active(queue.arguments)) return;
    leader->dispatcher().for_each_consumer(
        queue.id, [&](SessionId session, const queue::Consumer& consumer, bool active) {
          const catalog::NodeInfo* node = catalog_of(lane).node(session.node);
          if (active && node != nullptr)
            rows.push_back({queue.vhost, queue.name, node->name, consumer.number});
        });
  });
  return rows;
}

bool await_leaders(const catalog::Snapshot& catalog, std::vector<inspect::Consumer>& rows) {
  bool found = false;
  for (inspect::Consumer& row : rows) {
    const catalog::QueueInfo* queue = catalog.queue(row.vhost, row.queue);
    if (queue == nullptr || row.is_subscription() || !catalog::is_single_active(queue->arguments))
      continue;
    row.active = false;
    row.activity_status = "waiting";
    found = true;
  }
  return found;
}

void mark_active(std::vector<inspect::Consumer>& rows, const std::set<ActiveConsumer>& active) {
  for (inspect::Consumer& row : rows) {
    if (row.is_subscription() || !active.contains({row.vhost, row.queue, row.node, row.number}))
      continue;
    row.active = true;
    row.activity_status = "single_active";
  }
}

std::vector<GroupId> led_queue_groups(cluster::Lane& lane) {
  std::vector<GroupId> groups;
  const auto add = [&](GroupId group) {
    if (lane.queues().leader(group) != nullptr) groups.push_back(group);
  };
  catalog_of(lane).for_each_group([&add](const catalog::GroupInfo& group) { add(group.id); });
  if (const queue_group::LocalGroup* local = lane.queues().local()) add(local->id());
  return groups;
}

std::vector<inspect::Group> groups_of(cluster::Lane& lane) {
  std::vector<inspect::Group> rows;
  for (auto& listing : lane.groups().listing()) {
    const raft_group::Group& group = *lane.groups().find(listing.group);
    // A suspended leader serves nobody, so its group is listed as having none.
    if (group.is_suspended() &&
        (listing.status.is_leader ||
         catalog::has_failure_mark(catalog_of(lane).parameters(), listing.group))) {
      listing.status.is_leader = false;
      listing.status.leader = {};
      listing.progress.clear();
    }
    inspect::Group row;
    row.id = listing.group;
    row.kind = listing.group == catalog_group_id ? "catalog" : "queues";
    auto name_of = [&](std::uint32_t node) {
      const auto* info = catalog_of(lane).node(NodeId(node));
      return info ? info->name : std::string();
    };
    row.leader = name_of(listing.status.leader.node);
    row.term = listing.status.term.value;
    row.first_entry = listing.first.value;
    row.commit = listing.status.commit.value;
    row.applied = group.replica().state().applied().value;
    row.snapshot = group.snapshots().index().value;
    row.log_bytes = group.snapshots().log_bytes_since();
    if (auto* queues = lane.queues().find(row.id)) {
      queues->state().machine().for_each_queue([&row](const queue::QueueRecord& record) {
        if (queue::is_copy_id(record.id)) return;
        ++row.queues;
        row.messages += record.messages.size();
      });
    }
    // Prefer the leader's view, because other members know only the membership.
    row.last_entry = std::max(row.commit, listing.status.last.value);
    if (listing.status.is_leader)
      row.members.push_back({NodeId(listing.status.leader.node), row.leader, true, true,
                             listing.status.durable.value});
    for (const auto& member : listing.progress) {
      if (member.member == listing.status.leader) continue;
      const bool online = member.recently_active;
      row.members.push_back({NodeId(member.member.node), name_of(member.member.node), member.voter,
                             online, member.match.value});
      if (online && member.match.value < row.commit)
        row.lag = std::max(row.lag, row.commit - member.match.value);
    }
    // While a node is replaced, its new replica comes before that of its lost disk.
    std::ranges::sort(row.members, {},
                      [](const auto& one) { return std::pair(one.node, !one.online); });
    if (!listing.status.is_leader)
      for (raft::MemberId member : listing.status.configuration.voters)
        row.members.push_back({NodeId(member.node), name_of(member.node), true, false, 0});
    rows.push_back(std::move(row));
  }
  return rows;
}

std::vector<inspect::GroupDigest> digests_of(cluster::Lane& lane, const std::string& node) {
  std::vector<inspect::GroupDigest> rows;
  for (const auto& listing : lane.groups().listing()) {
    const raft_group::GroupState& state = lane.groups().find(listing.group)->replica().state();
    rows.push_back({listing.group, node, state.applied().value, state.digest()});
  }
  return rows;
}

std::vector<inspect::Publisher> publishers_of(cluster::Lane& lane, QueueId queue) {
  const catalog::QueueInfo* info = catalog_of(lane).queue(queue);
  if (info == nullptr || lane.queues().leader(info->group) == nullptr) return {};
  std::vector<inspect::Publisher> rows(1);
  const queue::QueueRecord* record = lane.queues().find(info->group)->state().machine().find(queue);
  if (record != nullptr && record->publishers)
    record->publishers->for_each([&](std::string_view publisher, std::uint64_t sequence) {
      rows.push_back({std::string(publisher), sequence});
    });
  return rows;
}

}  // namespace warren
