// PartRun: applies the part commands of one batch, and keeps those of a transaction until its step.
// It lives while a QueueState applies that batch; pure.
#pragma once

#include <optional>
#include <vector>

#include "broker/queue/transactions/transaction_work.h"
#include "broker/queue_group/parts/part_set.h"

namespace warren::queue_group {

class PartRun {
 public:
  PartRun(PartSet& parts, SessionId sender, Stamp now, ChangesByPart& changes)
      : parts_(parts), sender_(sender), now_(now), changes_(changes) {}

  queue::Outcome apply(const queue::PartCommand& command);
  // Checks a command of a transaction's work. It must stay valid until finish().
  queue::Outcome stage(const queue::PartCommand& command, queue::TransactionWork& work);
  // Call it after the machine has applied a step. Commits or drops the staged commands.
  void finish(const queue::TransactionStep& step, queue::Outcome outcome);

  // A part that a command has named, and that this node lacks.
  std::optional<queue::PartId> missing() const { return missing_; }

 private:
  const PartSet::Member* find(queue::PartId id);
  PartContext context_of(const PartSet::Member& member) {
    return {sender_, now_, changes_[member.type.id]};
  }

  PartSet& parts_;
  const SessionId sender_;
  const Stamp now_;
  ChangesByPart& changes_;
  std::vector<const queue::PartCommand*> staged_;
  std::optional<queue::PartId> missing_;
};

}  // namespace warren::queue_group
