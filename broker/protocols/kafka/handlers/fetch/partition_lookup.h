// Finds the streams of a request's partitions, and checks that the user may read them. Runs on the
// connection's reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

#include "broker/catalog/topics/topic_directory.h"
#include "broker/protocols/kafka/connection_context.h"
#include "broker/protocols/kafka/handlers/fetch/partition_state.h"
#include "broker/protocols/kafka/permission_check.h"

namespace warren::kafka {

// `stream` is null if there is no such partition.
PartitionState partition_state_of(const catalog::QueueInfo* stream);
// The same for a client that relies on offsets, and has last heard of `client_epoch` (-1: none).
PartitionState partition_state_of(const catalog::Snapshot& catalog,
                                  const catalog::QueueInfo* stream, std::int32_t client_epoch);

inline bool is_fenced(const PartitionState& state, std::int32_t client_epoch) {
  return client_epoch >= 0 && client_epoch < state.epochs.current();
}

// Returns false, and fails the connection, if a request names more than 100,000 partitions.
bool admits_partitions(ConnectionContext& context, std::size_t count);

// Each of `topics` has a name, and partitions with an index and an epoch. Returns nothing if the
// connection has failed because there are too many.
std::optional<PartitionStates> find_partitions(ConnectionContext& context, const auto& topics) {
  std::size_t count = 0;
  for (const auto& asked : topics)
    count += asked.partitions.size();
  if (!admits_partitions(context, count)) return std::nullopt;
  PartitionStates states;
  states.reserve(count);
  for (const auto& asked : topics) {
    const auto topic = catalog::find_topic(context.catalog(), context.vhost(), asked.name);
    for (const auto& partition : asked.partitions) {
      states.push_back(partition_state_of(context.catalog(),
                                          topic ? topic->partition(partition.index) : nullptr,
                                          partition.current_leader_epoch));
      if (!states.back().stream) states.back().missing_from = asked.name;
    }
  }
  return states;
}

// Sets the error of those that the user may not read, or may not know to be missing. `then` runs
// as for check_permissions().
// REQUIRES: they were found in the present catalog.
void check_readable(ConnectionContext& context, PartitionStates states,
                    std::function<void(PartitionStates)> then, Right right = Right::read);

// Applies a newer catalog: deletions, restores, pauses and revoked permissions. A partition stays
// readable while its authorizer has not decided.
void recheck_partitions(ConnectionContext& context, PartitionStates& states);

}  // namespace warren::kafka
