#include "broker/service/transactions/commit_coordinator.h"

#include <algorithm>
#include <variant>

namespace warren::service {

namespace {

// A tag consists of a job's number, a group's index among its secondaries, and an action. The
// primary's index is the number of secondaries. Commands whose outcome is not needed have tag 0.
constexpr std::uint64_t commit_tag_actions = 8, commit_tag_groups = 1u << 16;
// As long as a publish waits for a silent host (queue_group::SessionConfig::without_word).
constexpr Milliseconds commit_host_timeout{2500};
constexpr char commit_too_slow[] = "the cluster did not answer in time";

const char* reason_of_refusal(queue::TransactionRefusal refusal) {
  switch (refusal) {
    case queue::TransactionRefusal::full:
      return "a queue is full and rejects publishes";
    case queue::TransactionRefusal::incomplete:
      return "a message that it settles was requeued or deleted, or a node was unreachable";
    case queue::TransactionRefusal::overloaded:
      return "too many other transactions are unfinished";
    case queue::TransactionRefusal::stale:
      return "its MQTT session has changed";
    default:
      return commit_too_slow;
  }
}

CommitResult result_of_failed_step(queue::Outcome outcome) {
  if (outcome.code != queue::OutcomeCode::rejected)
    return {CommitState::unknown, "a node was declared dead during the commit"};
  const auto refusal = static_cast<queue::TransactionRefusal>(outcome.value);
  return {CommitState::rolled_back, reason_of_refusal(refusal), refusal};
}

const queue::MqttCommand* find_mqtt_command(const std::vector<queue::ClientCommand>& commands) {
  for (const queue::ClientCommand& command : commands)
    if (const auto* found = std::get_if<queue::MqttCommand>(&command)) return found;
  return nullptr;
}

// MQTT commands cannot be prepared, and a local group would lose the decision with its node.
GroupCommands::iterator choose_primary(GroupCommands& commands) {
  return std::ranges::max_element(commands, {}, [](const auto& of) {
    return std::pair(find_mqtt_command(of.second) != nullptr, !is_local(of.first));
  });
}

// The commands that roll back work which was never sent.
std::vector<queue::ClientCommand> undo_unsent(std::vector<queue::ClientCommand> commands,
                                              queue::Origin origin) {
  std::vector<queue::ClientCommand> undo;
  for (queue::ClientCommand& command : commands)
    if (auto* settle = std::get_if<queue::Settle>(&command))
      undo.emplace_back(queue::Settle{origin, settle->queue, queue::SettleKind::requeue_lost,
                                      std::move(settle->messages)});
    else if (const auto* publish = std::get_if<queue::Publish>(&command);
             publish && publish->upload)
      undo.emplace_back(queue::DropUpload{origin, publish->upload});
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
  const auto primary = choose_primary(commands);
  if (const queue::MqttCommand* command = find_mqtt_command(primary->second)) {
    job.skips_unreachable = true;
    job.skips_full = command->operation.action == queue::MqttAction::clear_will;
  }
  job.primary = primary->first;
  job.primary_commands = std::move(primary->second);
  commands.erase(primary);
  if (commands.empty()) return decide(job);
  for (auto& [group, list] : commands) {
    job.secondaries.push_back(group);
    job.awaited.push_back(group);
    send_work(job, group, std::move(list));
  }
}

void CommitCoordinator::when_answered(GroupId group, std::function<void()> done) {
  const auto left = std::make_shared<std::size_t>(1);
  const auto count_down = [left, done = std::move(done)] {
    if (--*left == 0) done();
  };
  for (auto& [number, job] : jobs_) {
    const bool is_involved = job.primary == group || std::ranges::count(job.secondaries, group) > 0;
    if (!is_involved || !job.done || job.is_answered) continue;
    ++*left;
    job.waiters.emplace_back(count_down);
  }
  count_down();
}

void CommitCoordinator::recover(GroupId group, const queue::TransactionStep& step) {
  if (!recovering_.emplace(group, step.id).second) return;
  Job& job = add_job();
  job.id = step.id;
  job.primary = step.primary;
  job.recovers = group;
  if (step.action == Action::decide) {
    job.secondaries = step.secondaries;
    job.skips_unreachable = step.skips_unreachable;
    return send_steps(job, Action::commit, job.secondaries);
  }
  // Other secondaries may still need the decision.
  job.may_forget = false;
  job.secondaries = {group};
  send_steps(job, Action::resolve, {&job.primary, 1});
}

queue::Origin CommitCoordinator::origin_of(const Job& job, GroupId group, Action action) const {
  const auto index = static_cast<std::uint64_t>(std::ranges::find(job.secondaries, group) -
                                                job.secondaries.begin());
  return {key_, (job.number * commit_tag_groups + index) * commit_tag_actions +
                    std::to_underlying(action)};
}

queue::TransactionStep CommitCoordinator::step_of(const Job& job, GroupId group) const {
  return {origin_of(job, group, job.phase), job.phase, job.id, job.primary};
}

void CommitCoordinator::send_work(const Job& job, GroupId group,
                                  std::vector<queue::ClientCommand> commands) {
  queue::TransactionStep last = step_of(job, group);
  last.skips_full = job.skips_full;
  last.skips_unreachable = job.skips_unreachable;
  if (job.phase == Action::decide) last.secondaries = job.secondaries;
  for (GroupId skipped : job.skipped)
    std::erase(last.secondaries, skipped);
  // A publish to an unreachable host is answered with queue_gone, whereas a step waits.
  const bool may_skip = job.skips_unreachable && is_local(group);
  const queue::Origin ignored{key_, 0};
  for (queue::ClientCommand& command : commands)
    if (auto* settle = std::get_if<queue::Settle>(&command)) {
      settle->origin = ignored;
      last.items += settle->messages.size();
    } else if (auto* publish = std::get_if<queue::Publish>(&command)) {
      publish->origin = may_skip ? origin_of(job, group, Action::begin) : ignored;
      ++last.items;
    } else {
      std::get<queue::MqttCommand>(command).origin = ignored;
      ++last.items;
    }
  commands.emplace(commands.begin(), queue::TransactionStep{ignored, Action::begin});
  commands.emplace_back(std::move(last));
  groups_.submit_whole(group, std::move(commands));
}

void CommitCoordinator::send_steps(Job& job, Action action, std::span<const GroupId> groups) {
  job.phase = action;
  job.awaited.assign(groups.begin(), groups.end());
  for (GroupId skipped : job.skipped)
    std::erase(job.awaited, skipped);
  for (GroupId group : groups)
    groups_.submit(group, {queue::ClientCommand(step_of(job, group))});
  if (action == Action::commit && job.skips_unreachable &&
      std::ranges::any_of(job.awaited, is_local)) {
    job.host_timer = std::make_unique<runtime::Timer>(reactor_);
    job.host_timer->start(commit_host_timeout, [this, &job] { skip_hosts(job); });
  }
}

void CommitCoordinator::decide(Job& job) {
  job.phase = Action::decide;
  job.awaited = {job.primary};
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
    const auto found = jobs_.find(origin.tag / commit_tag_actions / commit_tag_groups);
    if (found == jobs_.end()) continue;
    Job& job = found->second;
    const auto action = static_cast<Action>(origin.tag % commit_tag_actions);
    const std::uint64_t index = origin.tag / commit_tag_actions % commit_tag_groups;
    const GroupId group = index < job.secondaries.size() ? job.secondaries[index] : job.primary;
    const bool is_unreachable = action == Action::begin && job.phase == Action::prepare &&
                                outcome.code == queue::OutcomeCode::queue_gone;
    if ((action != job.phase && !is_unreachable) || std::erase(job.awaited, group) == 0) continue;
    if (is_unreachable) job.skipped.push_back(group);
    advance(job, outcome);
    erase_if_finished(job);
  }
}

void CommitCoordinator::erase_if_finished(const Job& job) {
  if (!job.awaited.empty()) return;
  recovering_.erase({job.recovers, job.id});
  jobs_.erase(jobs_.find(job.number));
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
      if (job.awaited.empty()) decide(job);
      return;
    case Action::decide:
    case Action::resolve:
      if (is_refused || is_gone) return abort(job, result_of_failed_step(outcome));
      if (!is_ok) return answer(job, result_of_failed_step(outcome));
      send_steps(job, Action::commit, job.secondaries);
      if (job.awaited.empty()) answer(job, {});
      return;
    case Action::commit:
      job.may_forget &= is_ok || is_gone;
      return finish_commit(job);
    default:
      return;
  }
}

void CommitCoordinator::finish_commit(Job& job) {
  if (!job.awaited.empty()) return;
  if (job.may_forget) send_steps(job, Action::forget, {&job.primary, 1});
  answer(job, {});
}

// A host that returns applies the commit, unless it has rolled its work back first.
void CommitCoordinator::skip_hosts(Job& job) {
  if (std::erase_if(job.awaited, is_local) == 0) return;
  finish_commit(job);
  erase_if_finished(job);
}

void CommitCoordinator::on_timeout(Job& job) {
  if (job.phase == Action::prepare) return abort(job, {CommitState::rolled_back, commit_too_slow});
  if (job.phase == Action::decide) return answer(job, {CommitState::unknown, commit_too_slow});
  if (job.phase == Action::commit) answer(job, {});
}

void CommitCoordinator::answer(Job& job, const CommitResult& result) {
  if (job.done && !std::exchange(job.is_answered, true)) job.done(result);
  for (const auto& waiter : std::exchange(job.waiters, {}))
    waiter();
}

}  // namespace warren::service
