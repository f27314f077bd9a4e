#include "broker/protocols/kafka/groups/consumers/consumer_answers.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

namespace warren::kafka {

ConsumerAnswer answer_consumer(const Group* group, const ConsumerQuery& query) {
  using Phase = ConsumerMember::Phase;
  const ConsumerMembership* consumers = group == nullptr ? nullptr : group->consumers();
  if (consumers == nullptr) return {ErrorCode::unknown_member_id};
  if (const ErrorCode error = consumers->check(query.heartbeat); error != ErrorCode::none)
    return {error};
  const ConsumerMember& member = consumers->members().at(query.heartbeat.member.id);
  return {.epoch = member.epoch,
          .last_write = member.last_write.number,
          .needs_command = consumers->is_changed_by(query.heartbeat),
          .is_waiting = member.phase != Phase::revoking &&
                        (member.phase != Phase::stable || member.epoch != consumers->epoch()),
          .assignment = consumers->partitions().assignment(member.number),
          .subscription = consumers->subscriptions().at(member.subscription)};
}

ConsumerGroupDetail describe_consumers(const ConsumerMembership& group,
                                       GroupDescription& description) {
  ConsumerGroupDetail detail{group.target_epoch(), group.subscriptions()};
  std::map<std::uint64_t, PartitionSet> owned, targets;
  for (const auto& [topic, partitions] : group.partitions().topics()) {
    detail.topic_names[topic.id] = topic.name;
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      owned[partitions[i].owner][topic.id].push_back(static_cast<std::int32_t>(i));
      targets[partitions[i].target][topic.id].push_back(static_cast<std::int32_t>(i));
    }
  }
  for (const auto& [id, member] : group.members()) {
    std::vector<AssignedTopic> assigned;
    for (const auto& [topic, partitions] : owned[member.number])
      assigned.push_back({detail.topic_names[topic], partitions});
    description.members.push_back({id, member.instance_id, member.client_id, member.client_host, "",
                                   encode_assignment(assigned)});
    const bool is_away = member.phase == ConsumerMember::Phase::away;
    detail.members[id] = {is_away ? group_action::Heartbeat::leaves_temporarily : member.epoch,
                          member.rack, member.subscription, std::move(owned[member.number]),
                          std::move(targets[member.number])};
  }
  return detail;
}

}  // namespace warren::kafka
