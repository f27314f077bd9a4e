#include "tests/simulation/groups/kafka_replicas.h"

#include <fmt/format.h>

#include <map>
#include <vector>

#include "tests/support/kafka_state.h"

namespace warren::simulation {

namespace {

std::string bytes_of_table(const auto& table) {
  std::vector<StatePart> parts;
  table.snapshot(parts);
  std::string bytes = std::to_string(table.memory_bytes());
  for (const StatePart& part : parts)
    bytes += part.key + part.octets.value_or("-");
  return bytes;
}

}  // namespace

Process* any_serving_process(Cluster& cluster) {
  const std::vector<NodeId> nodes = cluster.serving();
  return nodes.empty() ? nullptr : cluster.process(nodes[cluster.world.draw(0, nodes.size() - 1)]);
}

bool knows_topic(Process& process, const std::string& name, std::uint32_t partitions,
                 const catalog::TopicDefinition& definition) {
  if (kafka::stream_of(process.catalog(0), "/", name, 0) &&
      kafka::stream_of(process.catalog(1), "/", name, 0))
    return true;
  process.definitions(0).define(catalog::CreateTopic{"/", name, partitions, definition, {}},
                                [](const Result<catalog::Outcome>&) {});
  return false;
}

void visit_group_replicas(
    Cluster& cluster, std::string_view name,
    const std::function<void(const queue_group::QueueState&, const kafka::Group*)>& visit) {
  for (const NodeId node : cluster.serving()) {
    Process& process = *cluster.process(node);
    if (process.catalog().group(GroupId(1)) == nullptr) continue;
    const kafka::GroupKey key = kafka::group_key(process.catalog(), "/", name);
    if (const auto* state = process.state(kafka::host_of(process.catalog(), key)))
      visit(*state, tests::group_table_of(*state).find(key));
  }
}

void compare_kafka_replicas(Cluster& cluster) {
  for (GroupId group(1); group.value <= cluster.groups; ++group) {
    std::map<EntryIndex, std::string> seen;
    for (const NodeId node : cluster.serving()) {
      const queue_group::QueueState* state = cluster.process(node)->state(group);
      if (state == nullptr) continue;
      const std::string bytes = bytes_of_table(tests::group_table_of(*state)) +
                                bytes_of_table(tests::transaction_table_of(*state));
      if (seen.try_emplace(state->applied(), bytes).first->second != bytes)
        cluster.world.violation(fmt::format("replicas of Kafka's parts differ in group {} at {}",
                                            group, state->applied()));
    }
  }
}

}  // namespace warren::simulation
