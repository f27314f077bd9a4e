// OffsetDelete. Each topic is a command of its own, because its group may subscribe to only some.
#include <fmt/format.h>

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/protocols/kafka/codec/messages/group_offsets.h"
#include "broker/protocols/kafka/handlers/groups/group_requests.h"
#include "broker/protocols/kafka/handlers/handlers.h"
#include "broker/service/audit/actions.h"

namespace warren::kafka {

namespace {

using OffsetDeletions = std::vector<group_action::DeleteOffsets>;

void answer_offset_delete(const Call<OffsetDeleteRequest>& call,
                          const std::vector<PartitionAccess>& checked,
                          const OffsetDeletions& deletions, const ErrorCodes& errors) {
  std::map<std::string_view, ErrorCode> by_topic;
  for (std::size_t i = 0; i < errors.size(); ++i) {
    if (errors[i] != ErrorCode::none && errors[i] != ErrorCode::group_subscribed_to_topic)
      return call.answer({.error = errors[i]});
    by_topic.emplace(deletions[i].topic, errors[i]);
  }
  OffsetDeleteResponse response;
  for (const PartitionAccess& one : checked) {
    if (response.topics.empty() || response.topics.back().name != one.topic)
      response.topics.push_back({one.topic});
    response.topics.back().partitions.push_back(
        {one.partition, one.error != ErrorCode::none ? one.error : by_topic.at(one.topic)});
  }
  call.answer(response);
}

void send_offset_deletions(const Call<OffsetDeleteRequest>& call,
                           const std::vector<PartitionAccess>& checked) {
  std::map<std::string_view, std::vector<std::int32_t>> allowed;
  for (const PartitionAccess& one : checked)
    if (one.error == ErrorCode::none) allowed[one.topic].push_back(one.partition);
  OffsetDeletions deletions;
  for (auto& [topic, partitions] : allowed)
    deletions.push_back({std::string(topic), std::move(partitions)});
  const GroupKey key = group_key(call.context(), call.request().group);
  auto finish = std::bind_front(answer_offset_delete, call, checked);
  // The client still learns whether the group exists.
  if (deletions.empty())
    return coordinator_of(call.context())
        .change({key, group_action::DeleteOffsets()},
                [finish](ErrorCode error) { finish(OffsetDeletions(1), ErrorCodes{error}); });
  const auto step = [key, deletions, send = audited_sender(call.context())](
                        std::size_t index, Coordinator::OnError done) {
    const std::string kind = fmt::format("delete offsets for topic {} of Kafka group",
                                         service::quoted_name(deletions[index].topic));
    send({key, deletions[index]}, service::name_in_vhost(kind, key.name, key.vhost),
         std::move(done));
  };
  run_group_steps(ErrorCodes(deletions.size()), step, std::bind_front(finish, deletions));
}

void start_offset_delete(const Call<OffsetDeleteRequest>& call, ErrorCode error) {
  if (error != ErrorCode::none) return call.answer({.error = error});
  std::vector<PartitionAccess> partitions;
  for (const OffsetDeleteRequest::Topic& topic : call.request().topics)
    for (const OffsetDeleteRequest::Partition& partition : topic.partitions) {
      if (partitions.size() == max_requested_offsets)
        return call.answer({.error = ErrorCode::invalid_request});
      partitions.push_back({topic.name, partition.index});
    }
  check_partitions(call.context(), std::move(partitions), Right::read,
                   call.guard(std::bind_front(send_offset_deletions, call)));
}

}  // namespace

void handle(const Call<OffsetDeleteRequest>& call) {
  check_group(call.context(), call.request().group, Right::configure, EmptyName::refused,
              call.guard(std::bind_front(start_offset_delete, call)));
}

}  // namespace warren::kafka
