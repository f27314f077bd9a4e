#include "broker/queue_group/parts/part_run.h"

namespace warren::queue_group {

const PartSet::Member* PartRun::find(queue::PartId id) {
  const PartSet::Member* member = parts_.find(id);
  if (member == nullptr) missing_ = id;
  return member;
}

queue::Outcome PartRun::apply(const queue::PartCommand& command) {
  const PartSet::Member* member = find(command.part);
  if (member == nullptr) return {queue::OutcomeCode::rejected};
  if (!command.restored_to) return member->part->apply(command, context_of(*member));
  ByteReader in(command.payload);
  const queue::TimeShift shift{Stamp(in.varint()), now_};
  if (!in.ok()) return {queue::OutcomeCode::rejected};
  return member->part->restore_backup(command.restored_to, in.rest(), shift, context_of(*member));
}

queue::Outcome PartRun::stage(const queue::PartCommand& command, queue::TransactionWork& work) {
  const PartSet::Member* member = find(command.part);
  const queue::Outcome outcome = member == nullptr || command.restored_to
                                     ? queue::Outcome{queue::OutcomeCode::rejected}
                                     : member->part->check(command, now_);
  work.add_part_command(outcome);
  staged_.push_back(&command);
  return outcome;
}

// A decision is accepted only if all its commands were.
void PartRun::finish(const queue::TransactionStep& step, queue::Outcome outcome) {
  if (step.action == queue::TransactionAction::decide && outcome.code == queue::OutcomeCode::ok)
    for (const queue::PartCommand* command : staged_) {
      const PartSet::Member& member = *parts_.find(command->part);
      member.part->commit(step.id, *command, context_of(member));
    }
  staged_.clear();
}

}  // namespace warren::queue_group
