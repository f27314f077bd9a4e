#include "broker/raft_group/suspension.h"

#include <utility>

namespace warren::raft_group {

Suspension::Suspension(GroupId group, FailureRecords* records)
    : group_(group),
      records_(records),
      recorded_(records != nullptr ? records->find(group) : std::nullopt) {}

Failure Suspension::failure_of(const Step& step) const {
  if (step.is_snapshot && current_ && current_->step.is_snapshot)
    return {group_, step, crash_limit + 1};
  if (recorded_ && recorded_->step == step)
    return {group_, step, recorded_->crashes + 1, recorded_->never_succeeded};
  return {group_, step, 1, !step.is_snapshot && step.index > stored_last_};
}

void Suspension::forget() {
  if (std::exchange(recorded_, std::nullopt)) records_->erase(group_);
}

void Suspension::begin(const Step& step, std::string error) {
  current_ = is_blocked(step) ? recorded_ : Failure{group_, step};
  error_ = std::move(error);
}

// A later leader proposes commands only after it has applied the failed entry. After a change of
// members, a replica that has applied it may be gone.
void Suspension::on_ignored(const raft::Entry& entry) {
  if (entry.kind == raft::EntryKind::configuration ||
      (entry.kind == raft::EntryKind::command && entry.term > current_->step.term))
    current_->never_succeeded = false;
}

}  // namespace warren::raft_group
