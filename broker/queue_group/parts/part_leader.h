// PartLeader: what a replicated part does on the group's leader, for one term. Its state is not
// replicated, so the next leader must find all unfinished work in the part. It changes the part
// only indirectly: it reports a PartWorkDue, and its node's worker sends commands. Owned by a
// QueueLeader; pure: time is an argument.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/queue_group/queries.h"

namespace warren::catalog {
class Snapshot;
}

namespace warren::queue {
struct Effects;
}

namespace warren::queue_group {

// The ids of the items that applied entries have changed. The part defines their meaning.
using PartChanges = std::vector<std::uint64_t>;

// Nothing refuses the query. The answer is dropped if the sender has reconnected meanwhile.
using PartAnswer = std::function<void(std::optional<Bytes> answer)>;

class PartLeader {
 public:
  virtual ~PartLeader() = default;

  // Called after entries have changed the part. `changes` is not empty.
  virtual void on_applied(const PartChanges& changes) = 0;
  // Called after any entries, so it must return quickly if they do not concern the part.
  virtual void on_queues_changed(const queue::Effects& /*effects*/, BootTime /*now*/) {}
  // Called in each turn of the group, so it must return quickly if nothing is due.
  virtual void turn(const catalog::Snapshot& catalog, BootTime now) = 0;
  // When turn() must run even without input.
  virtual BootTime next_deadline() const = 0;
  // For a query that must wait, or that needs the leader's own state. Call `answer` once, from any
  // function of this class. Returns false to leave the query to ReplicatedPart::answer().
  virtual bool take_query(SessionId /*sender*/, const PartQuery& /*query*/,
                          const PartAnswer& /*answer*/, BootTime /*now*/) {
    return false;
  }
};

}  // namespace warren::queue_group
