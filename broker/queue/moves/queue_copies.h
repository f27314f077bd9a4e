// QueueCopies: the copies of queues that are moving to this group. A copy is invisible until it is
// installed, which the leader requests once the catalog has switched the queue. Its messages are in
// sealed queue records (copy_id_of), so snapshots and reference counts need nothing special.
// Replicated state at feature level 4, owned by a Machine; pure.
// docs/internals/decisions/0040-moving-a-queue.md.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "broker/queue/client_command.h"
#include "broker/queue/effects.h"
#include "broker/queue/moves/id_map.h"

namespace warren::queue {

struct CopiedPage;
struct MachineState;
struct QueueRecord;

class QueueCopies {
 public:
  struct Copy {
    CatalogIndex move;
    CatalogIndex epoch;  // the highest of any step; steps of a lower one are rejected
    std::int64_t shift_ms = 0;
    IdMap aside;
    std::string state;  // the MovedState of this epoch, as far as it has arrived
    bool is_complete = false;
  };

  // Installing a queue concerns nearly every part of the state.
  explicit QueueCopies(MachineState& state) : state_(state) {}

  // Applies a step up to MoveAction::discard. `next` is the id that a further publish of the entry
  // would get. Outcomes: in_use if the queue itself is still in this group; rejected if the step is
  // outdated or does not fit the copy.
  Outcome apply(const MoveStep& step, SessionId session, MessageId next, Effects& effects);
  // Turns a complete copy into the queue. Returns false if there is none.
  // REQUIRES: the queue may be added.
  bool install(QueueId queue, Effects& effects);

  const std::map<QueueId, Copy>& all() const { return copies_; }
  void encode(ByteWriter& out) const;
  // Returns false if malformed. REQUIRES: there is no copy.
  bool decode(ByteReader& in);

 private:
  Outcome start(const MoveStep& step, Effects& effects);
  Outcome add_page(const MoveStep& step, SessionId session, MessageId next, Effects& effects);
  Copy* current(const MoveStep& step);
  Outcome trim(const MoveStep& step, Effects& effects);
  bool matches_state(QueueId queue, const Copy& copy) const;
  void discard(QueueId queue, Effects& effects);

  MachineState& state_;
  std::map<QueueId, Copy> copies_;
};

}  // namespace warren::queue
