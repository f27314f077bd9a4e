#include "broker/cluster/lane/lanes.h"

#include <utility>

#include "broker/catalog/placement.h"
#include "broker/peers/queries.h"
#include "broker/runtime/log.h"
#include "broker/runtime/post_to_all.h"

namespace warren::cluster {

Lanes::Lanes(LaneConfig config, std::span<const Place> places, peers::Wire& wire,
             NodeStatus& node_status, Events events)
    : node_status_(node_status),
      events_(std::move(events)),
      around_{wire,
              node_status,
              sinks_,
              std::bind_front(&Lanes::publish, this),
              std::bind_front(&Lanes::on_status, this),
              [this](SessionId session_id) {
                tell([this, session_id] { events_.on_incarnation_ended(session_id); });
              },
              [this](const catalog::Command& command) {
                tell([this, command] { events_.define(command); });
              }} {
  config.count = places.size();
  config.leader.self = config.self;
  config.groups.lease_limit = config.leader.dispatcher.attach_grace / 2;
  config.groups.snapshots.retain_bytes_in_all /= config.count;
  config.session.held_room = std::make_shared<queue_group::HeldRoom>();
  const auto light_publishers = std::make_shared<queue_group::LightPublishers>();
  for (const Place& place : places) {
    config.index = lanes_.size();
    config.leader.cache_room =
        std::make_shared<queue_group::CacheRoom>(config.budget.entry_cache_bytes / config.count);
    config.session.publish_room =
        std::make_shared<queue_group::PublishRoom>(config.budget.publish_bytes / config.count);
    config.session.publish_room->light_publishers = light_publishers;
    reactors_.push_back(place.reactor);
    lanes_.push_back(std::make_unique<Lane>(*place.reactor, config, *place.store, around_));
  }
}

void Lanes::for_each(const std::function<void(Lane&, EventSink&)>& task,
                     const std::function<void()>& then) const {
  runtime::post_to_all(reactors_, [this, task](std::size_t i) { task(at(i), *sinks_[i]); }, then);
}

// Every lane gets the catalog before any client can refer to one of its queues there. Member is
// notified last, because it tells the leader that this node routes by the new definitions.
void Lanes::publish(const std::shared_ptr<const catalog::Snapshot>& catalog,
                    catalog::Effects effects) {
  node_status_.set_catalog(catalog);
  if (node_status_.serving) log_size_notices(*catalog, effects);
  const auto shared = std::make_shared<const catalog::Effects>(std::move(effects));
  for_each([catalog, shared](Lane& lane, EventSink&) { lane.set_catalog(catalog, *shared); });
  for_each([catalog](Lane&, EventSink& sink) { sink.on_catalog(catalog); },
           [this, catalog] { tell([this, catalog] { events_.on_routed(catalog); }); });
}

void Lanes::on_status(GroupId group, const raft::Status& status) {
  if (status.diverged) {
    runtime::log_error(
        "group {}: this replica's committed entries differ from the leader's, or may differ "
        "because a node's data went back in time. The replica is stopped, and its data is "
        "unchanged. See the alarm in 'warrenctl status'",
        group.value);
    node_status_.diverged = true;
  }
  node_status_.set_abstains(group, status.abstaining || status.diverged);
  if (status.leader)
    node_status_.add_election(
        {group, status.term.value, NodeId(status.leader.node), of(group).reactor().wall_ms()});
  if (group == catalog_group_id) return tell([this] { events_.on_catalog_leader(); });
  node_status_.set_leads(group, status.is_leader);
  if (!status.is_leader) return;
  // Notify the nodes without a replica, which would otherwise keep using a hung former leader.
  proto::LeadsRequest request;
  request.set_group(group.value);
  request.set_node(status.leader.node);
  for (const NodeId node : around_.wire.reachable_nodes())
    if (std::ranges::count(status.configuration.voters, node.value, &raft::MemberId::node) == 0)
      around_.wire.ask<peers::Leads>(node, request, Milliseconds(1000), [](const auto&) {});
}

void Lanes::log_size_notices(const catalog::Snapshot& catalog,
                             const catalog::Effects& effects) const {
  for (const catalog::QueueMade& made : effects.queues_made) {
    const catalog::QueueInfo* queue = catalog.queue(made.queue);
    if (queue == nullptr || queue->node != node_status_.self.load()) continue;
    if (const auto notice = catalog::size_notice(*queue, catalog.group(made.group));
        !notice.empty())
      runtime::log_warning("queue '{}' in vhost '{}' {}", queue->name, queue->vhost, notice);
  }
}

template <typename Messages, typename Give>
void Lanes::distribute(Messages messages, Give give) {
  std::vector<Messages> sorted(size());
  for (auto& message : messages)
    sorted[index_of(GroupId(message.group.value))].push_back(std::move(message));
  for (std::size_t i = 0; i < sorted.size(); ++i)
    if (!sorted[i].empty())
      reactors_[i]->post([&lane = at(i), give, mine = std::move(sorted[i])]() mutable {
        give(lane, std::move(mine));
      });
}

void Lanes::receive(std::vector<raft::Message> messages) {
  distribute(std::move(messages), [](Lane& lane, auto mine) {
    lane.wake().groups().receive(std::move(mine), lane.reactor().now());
  });
}

void Lanes::receive(NodeId from, session::ToHosts messages) {
  distribute(std::move(messages),
             [from](Lane& lane, auto mine) { lane.receive(from, std::move(mine)); });
}

void Lanes::receive(NodeId from, session::ToClients messages) {
  distribute(std::move(messages),
             [from](Lane& lane, auto mine) { lane.receive(from, std::move(mine)); });
}

void Lanes::on_peer(NodeId node, peers::PeerEvent event) {
  for_each([node, event](Lane& lane, EventSink&) { lane.on_peer(node, event); });
}

}  // namespace warren::cluster
