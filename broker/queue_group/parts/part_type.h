// PartType: what a kind of replicated part declares about itself. A node creates one part of each
// of its types in every queue group. Plain values.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "broker/catalog/levels.h"
#include "broker/queue/backup/saved_state.h"
#include "broker/queue/part_id.h"

namespace warren::catalog {
class Snapshot;
}
namespace warren::queue {
class Machine;
}

namespace warren::queue_group {

class ReplicatedPart;

// The group in which a part is created.
struct PartHost {
  queue::Machine& machine;         // outlives the part
  std::uint64_t segment_span = 0;  // see QueueParts
};

struct PartType {
  queue::PartId id{};
  // Leaders refuse the part's commands until the cluster has this feature level. At least 4.
  catalog::Level level;
  // The keys of its snapshot start with one of these bytes. They must sort after 'q', so that the
  // queues are restored first.
  std::string_view key_prefixes;
  std::unique_ptr<ReplicatedPart> (*make)(const PartHost& host) = nullptr;
  // If set, this part also gets the commands and queries for queue::level_3_part. Returns whether a
  // command is well-formed. Leaders refuse the others, because older replicas would ignore the
  // whole batch.
  bool (*is_level_3_command)(std::string_view payload) = nullptr;
  // If set, it chooses the group and the command for each of the part's items in a backup. The
  // item's vhost exists, and so does its queue if it has one. Returns nothing if it is malformed.
  std::optional<queue::RestoreCommand> (*restore_to_vhost)(const queue::SavedState& state,
                                                           const catalog::Snapshot& catalog,
                                                           std::uint64_t wall_ms) = nullptr;
  // Returns the queue that a command needs, if any. The leader creates it on its first use.
  QueueId (*queue_of)(std::string_view payload) = nullptr;
};

using PartTypes = std::vector<PartType>;

}  // namespace warren::queue_group
