#include "broker/service/transactions/commit_coordinator.h"

#include <algorithm>
#include <variant>

namespace warren::service {

namespace {

// A step's tag is its job's number and its action. Other commands have tag 0.
constexpr unsigned commit_action_bits = 3;
constexpr char commit_too_slow[] = "the cluster did not answer in time";

CommitResult result_of_failed_step(queue::Outcome outcome) {
  if (outcome.code != queue::OutcomeCode::rejected)
    return {CommitState::unknown, "a node was declared dead during the commit"};
  switch (static_cast<queue::TransactionRefusal>(outcome.value)) {
    case queue::TransactionRefusal::full:
      return {CommitState::rolled_back, "a queue is full and rejects publishes"};
    case queue::TransactionRefusal::incomplete:
      return {CommitState::rolled_back,
              "a message that it settles was requeued or deleted, or a node was unreachable"};
    case queue::TransactionRefusal::overloaded:
      return {CommitState::rolled_back, "too many other transactions are unfinished"};
    default:
      return {CommitState::rolled_back, commit_too_slow};
  }
}

// The commands that roll back work which was never sent.
std::vector<queue::ClientCommand> undo_unsent(std::vector<queue::ClientCommand> commands,
                                              queue::Origin origin) {
  std::vector<queue::ClientCommand> undo;
  for (queue::ClientCommand& command : commands)
    if (auto* settle = std::get_if<queue::Settle>(&command))
      undo.emplace_back(queue::Settle{origin, settle->queue, queue::SettleKind::requeue_lost,
                                      std::move(settle->messages)});
    else if (const queue::UploadId upload = std::get<queue::Publish>(command).upload)
      undo.emplace_back(queue::DropUpload{origin, upload});
  return undo;
}

}  // namespace

CommitCoordinator::Job& CommitCoordinator::add_job() {
  if (key_ == 0) key_ = groups_.open(this);
  Job& job = jobs_[++last_job_];
  job.number = last_job_;
  return job;
}

void CommitCoordinator::commit(SessionId self, GroupCommands commands, OnCommit done) {
  CHECK(!commands.empty(), "a commit without commands");
  Job& job = add_job();
  last_time_ = std::max(last_time_ + 1, static_cast<std::uint64_t>(reactor_.now().count()));
  job.id = {self, last_time_, key_};
  job.done = std::move(done);
  job.timer = std::make_unique<runtime::Timer>(reactor_);
  job.timer->start(time_limit_, [this, &job] { on_timeout(job); });
  // A local group would lose the decision with its node.
  auto primary = std::ranges::find_if(commands, [](const auto& of) { return !is_local(of.first); });
  if (primary == commands.end()) primary = commands.begin();
  job.primary = primary->first;
  job.primary_commands = std::move(primary->second);
  commands.erase(primary);
  if (commands.empty()) return decide(job);
  job.awaited = commands.size();
  for (auto& [group, list] : commands) {
    job.secondaries.push_back(group);
    send_work(job, group, std::move(list));
  }
}

void CommitCoordinator::recover(GroupId group, const queue::TransactionStep& step) {
  if (!recovering_.emplace(group, step.id).second) return;
  Job& job = add_job();
  job.id = step.id;
  job.primary = step.primary;
  job.recovers = group;
  if (step.action == Action::decide) {
    job.secondaries = step.secondaries;
    return send_steps(job, Action::commit, job.secondaries);
  }
  // Other secondaries may still need the decision.
  job.may_forget = false;
  job.secondaries = {group};
  send_steps(job, Action::resolve, {&job.primary, 1});
}

queue::TransactionStep CommitCoordinator::step_of(const Job& job) const {
  const std::uint64_t tag = job.number << commit_action_bits | std::to_underlying(job.phase);
  return {{key_, tag}, job.phase, job.id, job.primary};
}

void CommitCoordinator::send_work(const Job& job, GroupId group,
                                  std::vector<queue::ClientCommand> commands) {
  queue::TransactionStep last = step_of(job);
  if (job.phase == Action::decide) last.secondaries = job.secondaries;
  for (queue::ClientCommand& command : commands)
    if (auto* settle = std::get_if<queue::Settle>(&command)) {
      settle->origin = {key_, 0};
      last.items += settle->messages.size();
    } else {
      std::get<queue::Publish>(command).origin = {key_, 0};
      ++last.items;
    }
  commands.emplace(commands.begin(), queue::TransactionStep{{key_, 0}, Action::begin});
  commands.emplace_back(std::move(last));
  groups_.submit_whole(group, std::move(commands));
}

void CommitCoordinator::send_steps(Job& job, Action action, std::span<const GroupId> groups) {
  job.phase = action;
  job.awaited = groups.size();
  for (GroupId group : groups)
    groups_.submit(group, {queue::ClientCommand(step_of(job))});
}

void CommitCoordinator::decide(Job& job) {
  job.phase = Action::decide;
  job.awaited = 1;
  send_work(job, job.primary, std::exchange(job.primary_commands, {}));
}

// REQUIRES: the primary has not committed, and never will.
void CommitCoordinator::abort(Job& job, const CommitResult& result) {
  auto undo = undo_unsent(std::exchange(job.primary_commands, {}), {key_, 0});
  if (!undo.empty()) groups_.submit(job.primary, std::move(undo));
  send_steps(job, Action::abort, job.secondaries);
  answer(job, result);
}

void CommitCoordinator::on_outcomes(std::span<const queue::CommandOutcome> outcomes) {
  for (const auto& [origin, outcome] : outcomes) {
    const auto found = jobs_.find(origin.tag >> commit_action_bits);
    if (found == jobs_.end() || origin.tag != step_of(found->second).origin.tag) continue;
    Job& job = found->second;
    --job.awaited;
    advance(job, outcome);
    if (job.awaited > 0) continue;
    recovering_.erase({job.recovers, job.id});
    jobs_.erase(found);
  }
}

// After an unknown outcome the job just ends: the groups report what is left as overdue.
void CommitCoordinator::advance(Job& job, queue::Outcome outcome) {
  const bool is_ok = outcome.code == queue::OutcomeCode::ok;
  const bool is_refused = outcome.code == queue::OutcomeCode::rejected;
  // A local group has ended with its node, and its queues are deleted.
  const bool is_gone = outcome.code == queue::OutcomeCode::queue_gone;
  switch (job.phase) {
    case Action::prepare:
      if (!is_ok && !is_gone) return abort(job, result_of_failed_step(outcome));
      if (job.awaited == 0) decide(job);
      return;
    case Action::decide:
    case Action::resolve:
      if (is_refused || is_gone) return abort(job, result_of_failed_step(outcome));
      if (!is_ok) return answer(job, result_of_failed_step(outcome));
      if (job.secondaries.empty()) return answer(job, {});
      return send_steps(job, Action::commit, job.secondaries);
    case Action::commit:
      job.may_forget &= is_ok || is_gone;
      if (job.awaited > 0) return;
      if (job.may_forget) send_steps(job, Action::forget, {&job.primary, 1});
      return answer(job, {});
    default:
      return;
  }
}

void CommitCoordinator::on_timeout(Job& job) {
  if (job.phase == Action::prepare) return abort(job, {CommitState::rolled_back, commit_too_slow});
  if (job.phase == Action::decide) return answer(job, {CommitState::unknown, commit_too_slow});
  if (job.phase == Action::commit) answer(job, {});
}

void CommitCoordinator::answer(Job& job, const CommitResult& result) {
  if (job.done && !std::exchange(job.is_answered, true)) job.done(result);
}

}  // namespace warren::service
