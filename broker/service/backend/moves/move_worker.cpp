#include "broker/service/backend/moves/move_worker.h"

#include <algorithm>
#include <string>
#include <variant>
#include <vector>

#include "broker/queue_group/leader/queue_leader.h"
#include "broker/queue_group/moves/leader_moves.h"

namespace warren::service {

void MoveWorker::take(GroupId source, queue_group::MoveWork work) {
  if (work.change) return define({source, work.id}, *work.change);
  if (!key_) key_ = GroupKey(groups_, this);
  askers_[++last_tag_] = {source, work.id};
  std::visit([this](auto& last) { last.origin = {key_.value(), last_tag_}; }, work.commands.back());
  groups_.submit_whole(work.group, std::move(work.commands));
}

// A switch needs every live node, so it would pause the queue in vain while one does not answer.
void MoveWorker::define(const Asker& asker, const catalog::SwitchQueue& command) {
  if (command.step == catalog::SwitchStep::begin) {
    const std::vector<NodeId> responsive = wire_.responsive_nodes();
    std::string silent;
    definitions_.catalog()->for_each_node([&](const catalog::NodeInfo& node) {
      if (node.incarnation && !node.dead && std::ranges::count(responsive, node.id) == 0)
        silent = node.name;
    });
    if (!silent.empty())
      return lane_.reactor().post([this, asker, silent] {
        answer(asker, fail(ReplyCode::internal_error, "node " + silent + " to answer"));
      });
  }
  definitions_.define(command, [this, asker](const Result<catalog::Outcome>& result) {
    if (!result) return answer(asker, fail(ReplyCode::internal_error, "the catalog"));
    if (result->error) return answer(asker, std::unexpected(*result->error));
    answer(asker, queue::Outcome());
  });
}

void MoveWorker::on_outcomes(std::span<const queue::CommandOutcome> outcomes) {
  for (const auto& [origin, outcome] : outcomes)
    if (const auto asker = askers_.extract(origin.tag)) answer(asker.mapped(), outcome);
}

void MoveWorker::answer(const Asker& asker, const Result<queue::Outcome>& result) {
  if (queue_group::QueueLeader* leader = lane_.wake().queues().leader(asker.first))
    leader->moves().on_result(asker.second, result, lane_.reactor().now());
}

}  // namespace warren::service
