#include "tests/simulation/archive/restored_node.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace warren::simulation {

using namespace std::chrono_literals;

// Nodes are numbered without gaps, so those of the source exist too, and are out of service.
RestoredNode::RestoredNode(std::uint64_t seed, const RestoredDisk& disk)
    : disk_(disk),
      node_(disk.restored().member.node),
      world_(seed),
      cluster_(world_, node_.value, static_cast<std::uint32_t>(disk.disk().size() - 1)) {
  world_.faulty = false;
  cluster_.users = this;
  cluster_.checks_entries = false;
  cluster_.config.belonging = {.cluster_id = disk.restored().cluster_id,
                               .cluster_name = "simulated",
                               .level = disk.restored().level,
                               .addresses = {{node_, std::to_string(node_.value)}}};
  cluster_.intercept = [this](const raft::Message&) {
    world_.violation("it sends Raft messages to another node");
    return true;
  };
  cluster_.open_bucket = [this](const SimBucket::Sender&) {
    world_.violation("it uses the archive's bucket");
    return fail(ReplyCode::internal_error, "there is no bucket");
  };
  for (NodeId node(1); node <= node_; ++node)
    cluster_.retire(node);
  Machine& machine = cluster_.machine(node_);
  machine.clock = {};
  machine.clock.wrong_ms =
      static_cast<std::int64_t>(disk.wall_ms() - machine.clock.wall(world_.now()).value);
  for (std::size_t lane = 0; lane < machine.stores.size(); ++lane) {
    Disk part = disk.disk();
    std::erase_if(part, [&](auto& one) { return one.first.value % machine.stores.size() != lane; });
    machine.stores[lane].put_back(part);
  }
  cluster_.start_empty(disk.restored().member);
}

bool RestoredNode::serves() {
  for (GroupId group(0); group.value <= cluster_.groups; ++group)
    if (cluster_.leader_of(group) == nullptr) return false;
  Process& process = *cluster_.process(node_);
  return process.serving() && process.definitions(0).may_route();
}

// The source's wall clocks may be an hour wrong, in opposite directions.
void RestoredNode::check_time(GroupId group) {
  cluster::Lane& lane = cluster_.process(node_)->lanes().of(group);
  const Stamp now = lane.queues().leader(group)->entries().clock().stamp(lane.reactor().now());
  if (Milliseconds(now.value) + 20h > Milliseconds(disk_.wall_ms()))
    world_.violation(fmt::format("the time of group {} does not resume at the moment", group));
}

// Messages that the source's consumers held return only when their sessions have ended.
void RestoredNode::get(QueueId queue) {
  if (missing_.at(queue).empty()) return;
  Process& process = *cluster_.process(node_);
  const catalog::QueueInfo* info = process.catalog().queue(queue);
  if (info == nullptr) return world_.violation(fmt::format("it lacks queue {}", queue));
  process.groups(channel_).ask(
      info->group, queue_group::Get{{{channel_, ++gets_}, queue, true}},
      [this, queue](const Result<queue::GetReply>& reply) {
        const bool has_message = reply && reply->delivery;
        if (has_message) missing_.at(queue).erase(Key::parse(reply->delivery->content.body));
        world_.after(has_message ? 0ms : 200ms, [=, this] { get(queue); });
      });
}

std::string RestoredNode::check(Messages expected) {
  missing_ = std::move(expected);
  const auto wait_for = [this](const auto& condition, Milliseconds limit) {
    for (const BootTime end = world_.now() + limit;
         !world_.failed() && !condition() && world_.now() < end;)
      world_.run_until(world_.now() + 20ms);
    return !world_.failed() && condition();
  };
  if (!wait_for([this] { return serves(); }, 20s))
    return world_.failed() ? world_.violations().front() : "it does not serve";
  for (GroupId group(1); group.value <= cluster_.groups; ++group)
    check_time(group);
  channel_ = cluster_.process(node_)->open();
  for (const auto& [queue, keys] : missing_)
    get(queue);
  const auto incomplete = [this] {
    return std::ranges::find_if(missing_, [](const auto& one) { return !one.second.empty(); });
  };
  if (wait_for([&] { return incomplete() == missing_.end(); }, 300s)) return {};
  if (world_.failed()) return world_.violations().front();
  const auto& [queue, keys] = *incomplete();
  return fmt::format("queue {} lacks {}:{}, which was confirmed before the moment", queue,
                     keys.begin()->publisher, keys.begin()->sequence);
}

}  // namespace warren::simulation
