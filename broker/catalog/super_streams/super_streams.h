// A super stream is a direct exchange with one stream for each partition. The bindings give the
// order of the partitions. Pure: any thread. Source: RabbitMQ's documentation of super streams.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "broker/catalog/snapshot.h"

namespace warren::catalog {

inline constexpr std::string_view super_stream_argument = "x-super-stream";
inline constexpr std::string_view partition_order_argument = "x-stream-partition-order";
// Of one DeclareSuperStream. All replicas must use the same value.
inline constexpr std::size_t max_super_stream_partitions = 1000;

// The declare of one partition, without its placement.
DeclareQueue partition_declare(const DeclareSuperStream& command,
                               const SuperStreamPartition& partition);

// The streams that are bound to the exchange, once for each binding. Those without an order come
// last. It visits all bindings of the catalog. For a guarded topic, it returns the partitions.
std::vector<const QueueInfo*> partitions_of(const Snapshot& catalog, std::string_view vhost,
                                            std::string_view exchange);

}  // namespace warren::catalog
