// Cluster access for the simulated clients of Kafka's groups and transactions.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "broker/catalog/topics/topic_commands.h"
#include "broker/protocols/kafka/groups/group.h"
#include "tests/simulation/cluster.h"

namespace warren::simulation {

// Null if no node serves.
Process* any_serving_process(Cluster& cluster);
// Begins to create the topic unless all reactors of that node know it.
bool knows_topic(Process& process, const std::string& name, std::uint32_t partitions,
                 const catalog::TopicDefinition& definition = {});

// Calls `visit` for each replica that hosts the group, with the group or null.
void visit_group_replicas(
    Cluster& cluster, std::string_view name,
    const std::function<void(const queue_group::QueueState&, const kafka::Group*)>& visit);
// Replicas that have applied the same entries must have the same groups and transactional ids.
void compare_kafka_replicas(Cluster& cluster);

}  // namespace warren::simulation
