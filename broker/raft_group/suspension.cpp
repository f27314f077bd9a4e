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

std::function<void()> Suspension::guarded(const Step& step, std::function<void()> work) const {
  return [records = records_, failure = failure_of(step), work = std::move(work)]() noexcept {
    if (records != nullptr) records->on_crash(&failure);
    work();
    if (records != nullptr) records->on_crash(nullptr);
  };
}

void Suspension::forget() {
  if (std::exchange(recorded_, std::nullopt)) records_->erase(group_);
}

std::uint32_t Suspension::leader_crashes() const {
  return recorded_ && recorded_->step.is_leading ? recorded_->crashes : 0;
}

void Suspension::begin_leader_work() {
  if (leader_depth_++ > 0 || records_ == nullptr) return;
  leader_failure_ = {group_, {.is_leading = true}, leader_crashes() + 1};
  records_->on_crash(&leader_failure_);
}

void Suspension::end_leader_work() {
  if (--leader_depth_ == 0 && records_ != nullptr) records_->on_crash(nullptr);
}

void Suspension::forget_leader_crashes() {
  if (leader_crashes() > 0) forget();
}

void Suspension::tick(BootTime now) {
  if (!started_) started_ = now;
  if (now - *started_ >= leader_crash_memory) forget_leader_crashes();
}

void Suspension::begin(const Step& step, std::string error) {
  current_ =
      is_blocked(step) ? recorded_ : Failure{group_, step, step.is_leading ? crash_limit : 0};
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
