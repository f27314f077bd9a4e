// Finds the streams of a request's partitions, and checks that the user may read them. Runs on the
// connection's reactor.
#pragma once

#include <functional>
#include <utility>

#include "broker/catalog/topics/topic_directory.h"
#include "broker/protocols/kafka/connection_context.h"
#include "broker/protocols/kafka/handlers/fetch/partition_state.h"

namespace warren::kafka {

// `stream` is null if there is no such partition.
PartitionState partition_state_of(const catalog::QueueInfo* stream);

// Each of `topics` has a name, and partitions with an index.
PartitionStates find_partitions(const ConnectionContext& context, const auto& topics) {
  PartitionStates states;
  for (const auto& asked : topics) {
    const auto topic = catalog::find_topic(context.catalog(), context.vhost(), asked.name);
    for (const auto& partition : asked.partitions)
      states.push_back(partition_state_of(topic ? topic->partition(partition.index) : nullptr));
  }
  return states;
}

// Sets the error of those that the user may not read. `then` runs as for check_permissions().
// REQUIRES: they were found in the present catalog.
void check_readable(ConnectionContext& context, PartitionStates states,
                    std::function<void(PartitionStates)> then);

// Applies a newer catalog: deletions, pauses and revoked permissions. A partition stays readable
// while its authorizer has not decided.
void recheck_partitions(ConnectionContext& context, PartitionStates& states);

}  // namespace warren::kafka
