// The steps by which a queue moves from one group to another. Pure values: any thread.
// docs/internals/decisions/0040-moving-a-queue.md.
#pragma once

#include <cstdint>

#include "broker/base/ids.h"

namespace warren::queue {

// The numbers are stored in the log. The payloads are in move_payloads.h.
enum class MoveAction : std::uint8_t {
  // In the target group, from the leader of the source.
  read_clock = 0,  // the outcome's value is the entry's stamp
  start = 1,       // a CopyStart; the outcome's value is 1 if the copy is empty
  copy = 2,        // a CopiedPage of one level; the value is the next ordinal that the copy lacks
  copy_aside = 3,  // a CopiedPage of delayed and prepared messages, and of dead letters
  trim = 4,        // LiveRuns: the copy drops the other messages
  add_state = 5,   // the next bytes of a MovedState
  complete = 6,    // rejected unless the copy has exactly the messages of that state
  // In the target group, from its own leader.
  discard = 7,
  // In the source group, from each node.
  pause = 8,
  drained = 9,  // the node will send nothing more for the queue during this attempt
  busy = 10,    // the node has an upload for the queue that will not end soon
  // In the source group, from its own leader.
  resume = 11,
  // In the target group, from each node.
  claimed = 12,  // the node has attached its consumers and claimed its messages
};

// Reports a step that changed whether a queue may deliver, or that the leader waits for.
struct MoveNotice {
  MoveAction action = MoveAction::pause;
  QueueId queue;
  SessionId session{};
  CatalogIndex epoch{};
};

// The target group keeps its copy in two sealed queue records, whose ids no catalog gives out.
inline constexpr std::uint64_t copy_id_bit = std::uint64_t{1} << 62;
constexpr QueueId copy_id_of(QueueId queue) {
  return QueueId(queue.value | copy_id_bit);
}
constexpr QueueId aside_copy_id_of(QueueId queue) {
  return QueueId(queue.value | copy_id_bit | copy_id_bit >> 1);
}
constexpr bool is_copy_id(QueueId id) {
  return (id.value & copy_id_bit) != 0;
}

}  // namespace warren::queue
