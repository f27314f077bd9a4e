// QueuePlacer: chooses the group of a new durable queue, from `spread_level` on. The choice is made
// when the declare is applied, so concurrent declares count each other. Its indexes are derived
// from the queues and are not stored. Owned by Catalog; pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "broker/catalog/tables.h"

namespace warren::catalog {

class QueuePlacer {
 public:
  // For every named queue of a queue group.
  void add(const QueueInfo& queue);
  void remove(const QueueInfo& queue);
  // True if another queue has the same x-queue-affinity.
  bool shares_affinity(const QueueInfo& queue) const;

  using QueueCounts = std::map<GroupId, std::uint64_t>;

  // Returns nullopt if there are no queue groups. `request` is the command's placement.
  std::optional<GroupId> choose(const Tables& tables, const DeclareQueue& command,
                                const PlacementRequest& request) const {
    return choose(tables, command, request, partitions_of(command.vhost, request.super_stream));
  }
  // `siblings` counts the other partitions of its super stream.
  std::optional<GroupId> choose(const Tables& tables, const DeclareQueue& command,
                                const PlacementRequest& request, QueueCounts siblings) const;

 private:
  QueueCounts partitions_of(const std::string& vhost, const std::string& super_stream) const;

  // By vhost and x-queue-affinity. Queues from before `spread_level` may be in several groups.
  std::map<std::pair<std::string, std::string>, QueueCounts> affinities_;
  std::map<std::pair<std::string, std::string>, GroupId> streams_;  // by vhost and name
};

}  // namespace warren::catalog
