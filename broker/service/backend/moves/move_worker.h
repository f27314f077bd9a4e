// MoveWorker: sends the commands that the leaders on one reactor need for their moves, and reports
// the results back. Owned by a ReactorEventSink; lives on its reactor.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <utility>

#include "broker/cluster/lane/lane.h"
#include "broker/queue_group/events.h"
#include "broker/service/backend/definitions.h"
#include "broker/service/backend/group_key.h"
#include "broker/service/backend/groups.h"

namespace warren::service {

class MoveWorker final : private GroupSink {
 public:
  MoveWorker(cluster::Lane& lane, Groups& groups, Definitions& definitions, peers::Wire& wire)
      : lane_(lane), groups_(groups), definitions_(definitions), wire_(wire) {}

  // Called within the turn of `source`.
  void take(GroupId source, queue_group::MoveWork work);

 private:
  using Asker = std::pair<GroupId, queue_group::MoveWork::Id>;

  void define(const Asker& asker, const catalog::SwitchQueue& command);
  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override;
  void answer(const Asker& asker, const Result<queue::Outcome>& result);

  cluster::Lane& lane_;
  Groups& groups_;
  Definitions& definitions_;
  peers::Wire& wire_;
  GroupKey key_;  // opened on first use
  std::uint64_t last_tag_ = 0;
  std::map<std::uint64_t, Asker> askers_;  // by tag
};

}  // namespace warren::service
