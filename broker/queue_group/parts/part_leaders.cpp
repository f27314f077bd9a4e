#include "broker/queue_group/parts/part_leaders.h"

#include <algorithm>
#include <utility>

#include "broker/queue_group/leader/leader_config.h"

namespace warren::queue_group {

PartLeaders::PartLeaders(const LedGroup& group, queue::StampClock clock)
    : parts_(group.state.replicated_parts()) {
  for (const PartSet::Member& member : parts_.members())
    if (auto leader = member.part->lead(group, clock))
      leaders_.emplace(member.type.id, std::move(leader));
}

void PartLeaders::on_applied(const ChangesByPart& changes) {
  for (const auto& [id, changed] : changes)
    if (const auto found = leaders_.find(id); found != leaders_.end() && !changed.empty())
      found->second->on_applied(changed);
}

void PartLeaders::on_queues_changed(const queue::Effects& effects, BootTime now) {
  for (const auto& [id, leader] : leaders_)
    leader->on_queues_changed(effects, now);
}

void PartLeaders::turn(const catalog::Snapshot& catalog, BootTime now) {
  for (const auto& [id, leader] : leaders_)
    leader->turn(catalog, now);
}

BootTime PartLeaders::next_deadline() const {
  BootTime earliest = never;
  for (const auto& [id, leader] : leaders_)
    earliest = std::min(earliest, leader->next_deadline());
  return earliest;
}

void PartLeaders::ask(SessionId sender, const PartQuery& query, const PartAnswer& answer,
                      BootTime now) {
  const PartSet::Member* member = parts_.find(query.part);
  if (member == nullptr) return answer(std::nullopt);
  const auto leader = leaders_.find(member->type.id);
  if (leader == leaders_.end() || !leader->second->take_query(sender, query, answer, now))
    answer(member->part->answer(query));
}

}  // namespace warren::queue_group
