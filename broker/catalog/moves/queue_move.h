// A running move of a queue to another group, and the commands that change it. All need
// `queue_moves_level`. Pure values: any thread. docs/internals/decisions/0040-moving-a-queue.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "broker/base/ids.h"

namespace warren::catalog {

// Every node and every leader visits all running moves when the catalog changes.
inline constexpr std::size_t max_running_moves = 1024;

inline constexpr char moves_need_level[] =
    "moving a queue needs feature level 4: upgrade all nodes, and run 'warrenctl "
    "enable_feature_flag all'";

struct QueueMove {
  QueueId id;
  GroupId target;
  CatalogIndex began;
  // The last entry that changed this record. It identifies one attempt to switch.
  CatalogIndex epoch;
  // Set during a switch: the term of the source group's leader that began it.
  Term switched_by;

  bool is_switching() const { return bool(switched_by); }
};

// Outcome: `created` unless the queue is in that group already. Errors: 404, no such queue; 405, it
// is moving to another group, or too many moves are running; 406, it cannot move.
struct MoveQueue {
  std::string vhost, name;
  GroupId target;
};

// Errors: 404, no such queue; 405, it is not moving.
struct CancelMove {
  std::string vhost, name;
};

enum class SwitchStep : std::uint8_t { begin = 0, abort = 1, finish = 2 };

// Sent by the leader of the source group. The text of an error names what the move waits for.
struct SwitchQueue {
  QueueId queue;
  CatalogIndex epoch;  // the command is refused if the move has changed since
  SwitchStep step = SwitchStep::begin;
  Term term;
};

}  // namespace warren::catalog
