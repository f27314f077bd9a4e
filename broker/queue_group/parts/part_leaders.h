// PartLeaders: the PartLeaders of a group for one term. Owned by a QueueLeader; pure: time is an
// argument.
#pragma once

#include <map>
#include <memory>

#include "broker/queue_group/parts/part_set.h"

namespace warren::queue_group {

class PartLeaders {
 public:
  PartLeaders(const LedGroup& group, queue::StampClock clock);

  void on_applied(const ChangesByPart& changes);
  void on_queues_changed(const queue::Effects& effects, BootTime now);
  void turn(const catalog::Snapshot& catalog, BootTime now);
  BootTime next_deadline() const;
  // Calls `answer` now, or when the part is ready. A query for an unknown part is refused.
  void ask(SessionId sender, const PartQuery& query, const PartAnswer& answer, BootTime now);

 private:
  const PartSet& parts_;
  std::map<queue::PartId, std::unique_ptr<PartLeader>> leaders_;
};

}  // namespace warren::queue_group
