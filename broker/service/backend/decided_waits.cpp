#include "broker/service/backend/decided_waits.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace warren::service {

namespace {

// Shorter than node_waits by more than the clocks of two nodes or reactors can differ meanwhile.
constexpr Milliseconds decided_answer_within = DecidedWaits::node_waits - Milliseconds(500);
constexpr Milliseconds decided_round_pause{100};
// A caller does not wait longer for an earlier round, which may have asked a node that hangs.
constexpr Milliseconds decided_longest_gathering{20};

}  // namespace

DecidedWaits::DecidedWaits(runtime::Scheduler& reactor, Milliseconds publish_timeout, Nodes nodes,
                           Ask ask)
    : reactor_(reactor),
      publish_timeout_(publish_timeout),
      nodes_(std::move(nodes)),
      ask_(std::move(ask)),
      timer_(reactor),
      gather_timer_(reactor) {}

// A round that has begun may miss what was sent just before this call, so the caller cannot join
// it.
void DecidedWaits::start(GroupId group, std::function<void()> done) {
  Gathering& gathering = groups_[group];
  gathering.callers.push_back(std::move(done));
  if (gathering.begun == 0) return begin_gathered(group);
  if (gather_timer_.is_active()) return;
  gather_timer_.start(decided_longest_gathering, [this] {
    std::vector<GroupId> due;
    for (const auto& [id, waiting] : groups_)
      if (!waiting.callers.empty()) due.push_back(id);
    for (const GroupId id : due)
      begin_gathered(id);
  });
}

void DecidedWaits::begin_gathered(GroupId group) {
  Gathering& gathering = groups_.at(group);
  ++gathering.begun;
  begin_round(std::make_shared<Wait>(
      Wait{group, reactor_.now() + publish_timeout_, std::exchange(gathering.callers, {})}));
}

void DecidedWaits::finish(const Wait& wait) {
  Gathering& gathering = groups_.at(wait.group);
  --gathering.begun;
  if (!gathering.callers.empty())
    begin_gathered(wait.group);
  else if (gathering.begun == 0)
    groups_.erase(wait.group);
  for (const std::function<void()>& done : wait.callers)
    done();
}

void DecidedWaits::begin_round(const std::shared_ptr<Wait>& wait) {
  const BootTime now = reactor_.now();
  if (now >= wait->all_nacked_at) return finish(*wait);
  const std::vector<NodeId> nodes = nodes_();
  const Milliseconds limit =
      std::min(decided_answer_within, std::chrono::ceil<Milliseconds>(wait->all_nacked_at - now));
  wait->unanswered = nodes.size();
  wait->is_decided = true;
  for (NodeId node : nodes)
    ask_(node, wait->group, limit, [this, wait, deadline = now + limit](bool answered) {
      if (!answered || reactor_.now() > deadline) wait->is_decided = false;
      if (--wait->unanswered == 0) end_round(wait);
    });
}

void DecidedWaits::end_round(const std::shared_ptr<Wait>& wait) {
  if (wait->is_decided) return finish(*wait);
  paused_.push_back(wait);
  if (timer_.is_active()) return;
  timer_.start(decided_round_pause, [this] {
    for (const auto& paused : std::exchange(paused_, {}))
      begin_round(paused);
  });
}

}  // namespace warren::service
