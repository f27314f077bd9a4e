// DescribeLogDirs. It lists the partitions that have a replica on this broker and that the user may
// inspect, with their sizes before the log's compression. A group without a quorum is left out.
#include "broker/protocols/kafka/codec/messages/describe_log_dirs.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/protocols/kafka/broker_list.h"
#include "broker/protocols/kafka/handlers/fetch/extent_query.h"
#include "broker/protocols/kafka/handlers/fetch/partition_lookup.h"
#include "broker/protocols/kafka/handlers/handlers.h"

namespace warren::kafka {

namespace {

// A node has one store, and does not tell clients its path.
constexpr const char* log_directory_name = "/data";

// The partitions of `topics` and `states` are in the same order.
struct LocalPartitions {
  std::vector<DescribeLogDirsResponse::Topic> topics;
  PartitionStates states;
};

LocalPartitions find_local_partitions(const ConnectionContext& context,
                                      const DescribeLogDirsRequest& request) {
  const catalog::Snapshot& catalog = context.catalog();
  const BrokerList brokers(context);
  const auto is_local = [&](const catalog::MemberAssignment& member) {
    return brokers.answers_for(broker_id(member.node));
  };
  LocalPartitions local;
  std::set<QueueId> listed;
  const auto add = [&](const catalog::Topic& topic, std::int32_t index) {
    const catalog::QueueInfo* stream = topic.partition(index);
    const catalog::GroupInfo* group = stream == nullptr ? nullptr : catalog.group(stream->group);
    if (group == nullptr || std::ranges::none_of(group->desired, is_local) ||
        !listed.insert(stream->id).second)
      return;
    if (local.topics.empty() || local.topics.back().name != topic.name())
      local.topics.push_back({topic.name(), {}});
    local.topics.back().partitions.push_back({index});
    local.states.push_back(partition_state_of(stream));
  };
  if (!request.topics) {
    for (const catalog::Topic& topic : catalog::list_topics(catalog, context.vhost()))
      for (std::uint32_t index = 0; index < topic.partition_count(); ++index)
        add(topic, static_cast<std::int32_t>(index));
    return local;
  }
  for (const DescribeLogDirsRequest::Topic& asked : *request.topics)
    if (const auto topic = catalog::find_topic(catalog, context.vhost(), asked.name))
      for (const std::int32_t index : asked.partitions)
        add(*topic, index);
  return local;
}

DescribeLogDirsResponse describe_directory(std::vector<DescribeLogDirsResponse::Topic> topics,
                                           const PartitionStates& states) {
  auto state = states.begin();
  for (DescribeLogDirsResponse::Topic& topic : topics)
    for (const auto& partition : std::exchange(topic.partitions, {})) {
      if (!state->has_failed())
        topic.partitions.push_back(
            {partition.index, static_cast<std::int64_t>(state->extent->stored_bytes)});
      ++state;
    }
  std::erase_if(topics, [](const auto& topic) { return topic.partitions.empty(); });
  DescribeLogDirsResponse response;
  response.directories.push_back({.path = log_directory_name, .topics = std::move(topics)});
  return response;
}

}  // namespace

void handle(const Call<DescribeLogDirsRequest>& call) {
  ConnectionContext& context = call.context();
  LocalPartitions local = find_local_partitions(context, call.request());
  auto describe = [call, topics = std::move(local.topics)](const PartitionStates& states) mutable {
    call.answer(describe_directory(std::move(topics), states));
  };
  context.part<ExtentQuery>().start(std::move(local.states), false, std::move(describe));
}

}  // namespace warren::kafka
