// MovedState: everything about a queue except its lists of messages, as the source group's leader
// captures it during a switch. The queue's record is in its snapshot encoding, so a new field of
// QueueRecord moves with it. If that field holds a Stamp or a MessageId, translate_record() must
// convert it. Pure value: any thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/queue/moves/id_map.h"
#include "broker/queue/state/dead_letters.h"
#include "broker/queue/state/queue_record.h"

namespace warren::queue {

class Machine;

struct MovedState {
  struct Annotated {
    std::optional<Ordinal> ordinal;  // empty for a dead letter
    MessageId message;
    std::string annotations;
  };

  // --- The leader provides these.
  std::int64_t shift_ms = 0;            // see CopyStart
  Term seniority_base;                  // see MoveTable
  std::vector<SessionId> sessions;      // of all live nodes, in order
  std::map<LevelNumber, Ordinal> seen;  // no message from here on was delivered
  // --- capture() sets these.
  std::uint64_t messages = 0;
  std::string record;
  DeadLettering route;  // of the dead letters
  std::vector<DeadLetter> letters;
  std::vector<Annotated> annotated;

  void capture(const Machine& machine, const QueueRecord& queue);
  std::string encode() const;
  // Returns nothing if malformed.
  static std::optional<MovedState> decode(std::string_view bytes);
};

// Calls visit(MessageId, size of the body) for the queue's delayed and prepared messages.
template <typename Visit>
void for_each_aside(const QueueRecord& record, Visit visit) {
  const auto visit_message = [&visit](const auto& message) { visit(message.id, message.size); };
  record.delayed.for_each(visit_message);
  if (record.prepared) record.prepared->for_each(visit_message);
}

// Converts a record that was decoded from `state` to the target group, whose time is `now`.
// REQUIRES: its lists are the target's, and `aside` has all messages of for_each_aside().
void translate_record(QueueRecord& record, const MovedState& state, const IdMap& aside, Stamp now);

}  // namespace warren::queue
