#include "broker/service/backend/moves/move_agent.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "broker/queue_group/session/session_moves.h"
#include "broker/runtime/post_to_all.h"

namespace warren::service {

namespace {

using queue_group::MessagePlace;

// The messages that both groups have, by their ids in the source.
std::map<MessageId, std::pair<MessagePlace, MessagePlace>> match_places(
    const std::vector<MessagePlace>& in_source, const std::vector<MessagePlace>& in_target) {
  std::map<Ordinal, const MessagePlace*> by_ordinal;
  for (const MessagePlace& place : in_target)
    by_ordinal[place.ordinal] = &place;
  std::map<MessageId, std::pair<MessagePlace, MessagePlace>> matched;
  for (const MessagePlace& place : in_source)
    if (const auto found = by_ordinal.find(place.ordinal); found != by_ordinal.end())
      matched[place.id] = {place, *found->second};
  return matched;
}

}  // namespace

MoveAgent::MoveAgent(cluster::Lanes& lanes, std::vector<MovingGroups*> groups)
    : lanes_(lanes), groups_(std::move(groups)) {}

// Returns a function for any thread. It runs `step` here, unless that switch is over by then.
std::function<void()> MoveAgent::continuation(const Switch& one, Step step) {
  return [this, queue = one.queue, epoch = one.epoch, step = std::move(step)] {
    reactor().post([=, this] {
      const auto found = switches_.find(queue);
      if (found != switches_.end() && found->second.epoch == epoch && !found->second.is_over)
        step(found->second);
    });
  };
}

void MoveAgent::on_reactors(const std::function<void(MovingGroups&)>& task,
                            const std::function<void()>& then) {
  std::vector<runtime::Scheduler*> reactors;
  for (std::size_t i = 0; i < lanes_.size(); ++i)
    reactors.push_back(&lanes_.at(i).reactor());
  runtime::post_to_all(reactors, [this, task](std::size_t i) { task(*groups_[i]); }, then);
}

template <typename Task>
void MoveAgent::on_lane(GroupId group, Task task) {
  cluster::Lane& lane = lanes_.of(group);
  lane.reactor().post([&lane, task = std::move(task)]() mutable { task(lane.wake().sessions()); });
}

void MoveAgent::on_catalog(std::shared_ptr<const catalog::Snapshot> catalog) {
  const auto before = std::exchange(catalog_, std::move(catalog));
  if (!placed_.empty()) follow_queues(*before);
  for (auto& [queue, one] : switches_) {
    const catalog::QueueMove* move = catalog_->moves().find(queue);
    if (!one.is_over && (move == nullptr || move->epoch != one.epoch)) end(one);
  }
  begin_due();
}

// A node that was declared dead may have missed a whole move.
void MoveAgent::follow_queues(const catalog::Snapshot& before) {
  catalog_->visit_queue_changes(
      before, [this](const catalog::QueueInfo* was, const catalog::QueueInfo* is) {
        if (was == nullptr || !placed_.contains(was->id) || switches_.contains(was->id)) return;
        const QueueId queue = was->id;
        if (is == nullptr) {
          placed_.erase(queue);
          on_reactors([queue](MovingGroups& groups) { groups.redirects().forget_queue(queue); });
        } else if (is->group != was->group) {
          on_reactors([queue, from = was->group, to = is->group](MovingGroups& groups) {
            groups.redirects().place(queue, from, to);
          });
        }
      });
}

// The next switch of a queue begins only after this node has finished the previous one.
void MoveAgent::begin_due() {
  catalog_->moves().for_each([this](const catalog::QueueMove& move) {
    if (move.is_switching() && !switches_.contains(move.id)) begin(move);
  });
}

void MoveAgent::begin(const catalog::QueueMove& move) {
  const Switch& one = switches_[move.id] = {move.id, catalog_->queue(move.id)->group, move.epoch};
  placed_.insert(move.id);
  const auto pause =
      continuation(one, [this](Switch& ready) { submit(ready, queue::MoveAction::pause); });
  const auto refuse =
      continuation(one, [this](Switch& busy) { submit(busy, queue::MoveAction::busy); });
  const auto left = std::make_shared<std::atomic<std::size_t>>(groups_.size());
  on_reactors([=, queue = one.queue, source = one.source](MovingGroups& groups) {
    groups.begin_switch(queue, source, [=](bool is_drained) {
      if (!is_drained) return refuse();
      if (--*left == 0) pause();
    });
  });
}

// A step that fails is not repeated: the source's leader aborts the switch and begins another.
void MoveAgent::submit(const Switch& one, queue::MoveAction action) {
  if (!key_) key_ = GroupKey(own_groups(), this);
  const queue::Origin origin{key_.value(),
                             action == queue::MoveAction::pause ? one.epoch.value : 0};
  own_groups().submit(one.source, {queue::MoveStep{origin, action, one.queue, one.epoch}});
}

void MoveAgent::on_outcomes(std::span<const queue::CommandOutcome> outcomes) {
  for (const auto& [origin, outcome] : outcomes)
    for (const auto& [queue, one] : switches_)
      if (one.epoch.value == origin.tag && !one.is_over && outcome.code == queue::OutcomeCode::ok)
        park(one);
}

void MoveAgent::park(const Switch& one) {
  const auto parked = std::make_shared<queue_group::ParkedQueue>();
  const auto hold_consumers = continuation(one, [this, parked](Switch& current) {
    current.parked = *parked;
    on_reactors(
        [parked, queue = current.queue](MovingGroups& groups) {
          groups.hold_consumers(queue, *parked);
        },
        continuation(current, [this](Switch& held) { submit(held, queue::MoveAction::drained); }));
  });
  on_lane(one.source, [=, queue = one.queue, source = one.source](cluster::Sessions& sessions) {
    if (queue_group::QueueSession* session = sessions.session(source))
      session->moves().park(queue, [=](queue_group::ParkedQueue found) {
        *parked = std::move(found);
        hold_consumers();
      });
  });
}

// The target answers once it has installed the queue. Until then no command may reach it, because
// it would be resolved against an empty queue.
void MoveAgent::end(Switch& one) {
  one.is_over = true;
  const QueueId queue = one.queue;
  const catalog::QueueInfo* info = catalog_->queue(queue);
  if (info == nullptr || info->group == one.source)
    return on_lane(one.source, [this, queue, source = one.source](cluster::Sessions& sessions) {
      if (queue_group::QueueSession* session = sessions.session(source))
        session->moves().unpark(queue);
      finish(queue, source, {});
    });
  const auto located = [this, &one, target = info->group](const Result<std::optional<Bytes>>& got) {
    if (got && *got)
      if (const auto places = queue_group::decode_places((*got)->view()))
        return hand_over(one, target, *places);
    one.retry = std::make_unique<runtime::Timer>(reactor());
    one.retry->start(Milliseconds(100), [this, &one] { end(one); });
  };
  own_groups().ask(info->group,
                   queue_group::MoveQuery{queue_group::MoveQuestion::find_by_ordinal, queue,
                                          queue_group::encode_places(one.parked.messages)},
                   located);
}

void MoveAgent::hand_over(const Switch& one, GroupId target,
                          const std::vector<MessagePlace>& places) {
  on_lane(one.source, [this, target, queue = one.queue, source = one.source,
                       matched =
                           match_places(one.parked.messages, places)](cluster::Sessions& sessions) {
    std::map<MessageId, MessageId> new_ids;
    std::map<MessageId, const std::pair<MessagePlace, MessagePlace>*> large;  // by new id
    for (const auto& [id, both] : matched) {
      new_ids[id] = both.second.id;
      if (!both.first.parts.empty()) large[both.second.id] = &both;
    }
    queue_group::QueueHandover handover = sessions.hand_over(source, queue, new_ids);
    std::vector<MovingGroups::MovedPart> parts;
    for (const queue_group::MovedHolding& holding : handover.holdings)
      if (const auto found = large.find(holding.message); found != large.end()) {
        const auto& [from, to] = *found->second;
        for (std::size_t i = 0; i < std::min(from.parts.size(), to.parts.size()); ++i)
          parts.push_back({holding.channel, from.parts[i], to.parts[i]});
      }
    on_lane(target, [=, this, handover = std::move(handover)](cluster::Sessions& of_target) {
      of_target.take_over(target, handover, [=, this] { finish(queue, target, parts); });
    });
  });
}

// Any thread. The queue may have moved on or been deleted, if this node was declared dead.
void MoveAgent::finish(QueueId queue, GroupId group, std::vector<MovingGroups::MovedPart> parts) {
  reactor().post([this, queue, group, parts = std::move(parts)] {
    const catalog::QueueInfo* info = catalog_->queue(queue);
    const GroupId current = info != nullptr ? info->group : GroupId();
    on_reactors([=](MovingGroups& groups) {
      groups.end_switch(queue, group, parts);
      if (!current) groups.redirects().forget_queue(queue);
      if (current && current != group) groups.redirects().place(queue, group, current);
    });
    if (info == nullptr) placed_.erase(queue);
    switches_.erase(queue);
    begin_due();
  });
}

}  // namespace warren::service
