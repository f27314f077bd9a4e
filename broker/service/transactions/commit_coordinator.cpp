#include "broker/service/transactions/commit_coordinator.h"

#include <algorithm>
#include <tuple>
#include <variant>

#include "broker/queue_group/session/held_queues.h"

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
      return "the state that it depends on has changed";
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

bool is_settle_command(const queue::ClientCommand& command) {
  return std::holds_alternative<queue::Settle>(command);
}

bool cannot_be_prepared(const queue::ClientCommand& command) {
  const auto* publish = std::get_if<queue::Publish>(&command);
  if (publish == nullptr) return std::holds_alternative<queue::PartCommand>(command);
  return publish->preparation.is_certain() || publish->restored;
}

std::uint64_t count_work_items(const std::vector<queue::ClientCommand>& commands) {
  std::uint64_t count = 0;
  for (const queue::ClientCommand& command : commands) {
    const auto* settle = std::get_if<queue::Settle>(&command);
    count += settle == nullptr ? 1 : settle->messages.size();
  }
  return count;
}

// A local group would lose the decision with its node. Among local groups, a commit must wait for
// one with settles anyway. The first of equally good groups is chosen.
GroupCommands::iterator choose_primary(GroupCommands& commands) {
  return std::ranges::max_element(commands, {}, [](const auto& of) {
    return std::tuple(std::ranges::any_of(of.second, cannot_be_prepared), !is_local(of.first),
                      is_local(of.first) && std::ranges::any_of(of.second, is_settle_command));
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
  if (!key_) key_ = GroupKey(groups_, this);
  Job& job = jobs_[++last_job_];
  job.number = last_job_;
  return job;
}

void CommitCoordinator::commit(SessionId self, GroupCommands commands, OnCommit done,
                               const CommitOptions& options) {
  CHECK(!commands.empty(), "a commit without commands");
  Job& job = add_job();
  job.id.session = self;
  job.options = options;
  job.done = std::move(done);
  job.timer = std::make_unique<runtime::Timer>(reactor_);
  job.timer->start(options.time_limit.value_or(time_limit_), [this, &job] { on_timeout(job); });
  const auto primary = choose_primary(commands);
  job.primary = primary->first;
  job.unsent = std::move(commands);
  for (const auto& [group, list] : job.unsent) {
    if (group != job.primary) job.secondaries.push_back(group);
    if (options.window_items > 0 && job.unsent.size() > 1)
      job.items.emplace_back(group, group == job.primary ? 1 : 1 + count_work_items(list));
  }
  if (window_.has_room(job.items, options.window_items)) return start(job);
  waiting_.insert(job.number);
}

bool CommitCoordinator::may_skip(const Job& job, GroupId group,
                                 const std::vector<queue::ClientCommand>& commands) {
  return is_local(group) &&
         (job.options.skips_unreachable ||
          (job.options.skips_hosts && std::ranges::none_of(commands, is_settle_command)));
}

void CommitCoordinator::undo(GroupId group, std::vector<queue::ClientCommand> commands) {
  auto undoing = undo_unsent(std::move(commands), {key_.value(), 0});
  if (!undoing.empty()) groups_.submit(group, std::move(undoing));
}

// The id is taken only now, because a fence refuses the older ones.
void CommitCoordinator::start(Job& job) {
  last_time_ = std::max(last_time_ + 1, static_cast<std::uint64_t>(reactor_.now().count()));
  job.id = {job.id.session, last_time_, key_.value()};
  window_.add(job.items);
  if (job.secondaries.empty()) return decide(job);
  job.awaited = job.secondaries;
  for (GroupId group : job.secondaries)
    send_work(job, group);
}

// A job may overtake one that waits for other groups.
void CommitCoordinator::start_waiting() {
  for (auto number = waiting_.begin(); number != waiting_.end();) {
    Job& job = jobs_.at(*number);
    const bool has_room = window_.has_room(job.items, job.options.window_items);
    number = has_room ? waiting_.erase(number) : std::next(number);
    if (has_room) start(job);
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
    job.options.is_partial = step.is_partial;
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
  return {key_.value(), (job.number * commit_tag_groups + index) * commit_tag_actions +
                            std::to_underlying(action)};
}

queue::TransactionStep CommitCoordinator::step_of(const Job& job, GroupId group) const {
  queue::TransactionStep step{origin_of(job, group, job.phase), job.phase, job.id, job.primary};
  step.is_partial =
      job.options.is_partial && (job.phase == Action::decide || job.phase == Action::commit);
  return step;
}

void CommitCoordinator::send_work(Job& job, GroupId group) {
  std::vector<queue::ClientCommand> commands = std::exchange(commands_of(job.unsent, group), {});
  queue::TransactionStep last = step_of(job, group);
  last.items = count_work_items(commands);
  last.allows_partial = job.options.allows_partial;
  last.skips_full = job.options.skips_full;
  last.skips_unreachable = job.options.skips_unreachable;
  if (job.phase == Action::decide) last.secondaries = job.secondaries;
  for (GroupId skipped : job.skipped)
    std::erase(last.secondaries, skipped);
  // A publish to an unreachable host is answered once it is held, whereas a step waits.
  const bool is_optional = may_skip(job, group, commands);
  const queue::Origin ignored{key_.value(), 0};
  for (queue::ClientCommand& command : commands)
    if (auto* settle = std::get_if<queue::Settle>(&command))
      settle->origin = ignored;
    else if (auto* publish = std::get_if<queue::Publish>(&command))
      publish->origin = is_optional ? origin_of(job, group, Action::begin) : ignored;
    else
      std::get<queue::PartCommand>(command).origin = ignored;
  commands.emplace(commands.begin(), queue::TransactionStep{.origin = ignored,
                                                            .allows_partial = last.allows_partial});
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
  if (action == Action::commit && job.options.skips_hosts &&
      std::ranges::any_of(job.awaited, is_local)) {
    job.host_timer = std::make_unique<runtime::Timer>(reactor_);
    job.host_timer->start(commit_host_timeout, [this, &job] { skip_hosts(job); });
  }
}

void CommitCoordinator::decide(Job& job) {
  job.phase = Action::decide;
  job.awaited = {job.primary};
  send_work(job, job.primary);
}

// REQUIRES: the primary has not committed, and never will.
void CommitCoordinator::abort(Job& job, const CommitResult& result) {
  for (auto& [group, list] : std::exchange(job.unsent, {}))
    undo(group, std::move(list));
  if (waiting_.erase(job.number) > 0)
    job.items.clear();
  else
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
    const bool is_unreachable =
        job.phase == Action::prepare &&
        (outcome == queue_group::held_outcome ||
         (action == Action::begin && outcome.code == queue::OutcomeCode::queue_gone));
    if ((action != job.phase && !is_unreachable) || std::erase(job.awaited, group) == 0) continue;
    if (is_unreachable) job.skipped.push_back(group);
    advance(job, outcome);
    erase_if_finished(job);
  }
}

void CommitCoordinator::erase_if_finished(const Job& job) {
  if (!job.awaited.empty()) return;
  recovering_.erase({job.recovers, job.id});
  window_.remove(job.items);
  const bool makes_room = !job.items.empty();
  jobs_.erase(jobs_.find(job.number));
  if (makes_room) start_waiting();
}

// After an unknown outcome the job just ends: the groups report what is left as overdue.
void CommitCoordinator::advance(Job& job, queue::Outcome outcome) {
  const bool is_ok = outcome.code == queue::OutcomeCode::ok;
  const bool is_refused = outcome.code == queue::OutcomeCode::rejected;
  // A local group has ended with its node, and its queues are deleted.
  const bool is_gone = outcome.code == queue::OutcomeCode::queue_gone;
  job.options.is_partial |=
      is_ok && outcome.value == std::to_underlying(queue::TransactionRefusal::full);
  switch (job.phase) {
    case Action::prepare:
      if (!is_ok && !is_gone) return abort(job, result_of_failed_step(outcome));
      if (job.awaited.empty()) decide(job);
      return;
    case Action::decide:
    case Action::resolve:
      if (is_gone && job.options.skips_hosts && job.secondaries.empty())
        return answer_committed(job);
      if (is_refused || is_gone) return abort(job, result_of_failed_step(outcome));
      if (!is_ok) return answer(job, result_of_failed_step(outcome));
      send_steps(job, Action::commit, job.secondaries);
      if (job.awaited.empty()) answer_committed(job);
      return;
    case Action::commit:
      job.may_forget &= is_ok || is_gone;
      return finish_commit(job);
    default:
      return;
  }
}

void CommitCoordinator::finish_commit(Job& job) {
  if (job.has_waited_for_hosts && std::ranges::all_of(job.awaited, is_local) &&
      !job.awaited.empty())
    return answer_committed(job);
  if (!job.awaited.empty()) return;
  if (job.may_forget) send_steps(job, Action::forget, {&job.primary, 1});
  answer_committed(job);
}

// The decision is kept for the hosts, and only the client stops waiting.
void CommitCoordinator::skip_hosts(Job& job) {
  if (job.phase != Action::commit) return;
  job.has_waited_for_hosts = true;
  finish_commit(job);
  erase_if_finished(job);
}

void CommitCoordinator::on_timeout(Job& job) {
  if (job.phase == Action::prepare) {
    abort(job, {CommitState::rolled_back, commit_too_slow});
    return erase_if_finished(job);
  }
  if (job.phase == Action::decide) return answer(job, {CommitState::unknown, commit_too_slow});
  if (job.phase == Action::commit) answer_committed(job);
}

void CommitCoordinator::answer_committed(Job& job) {
  answer(job, {.is_partial = job.options.is_partial});
}

void CommitCoordinator::answer(Job& job, const CommitResult& result) {
  if (job.done && !std::exchange(job.is_answered, true)) job.done(result);
  for (const auto& waiter : std::exchange(job.waiters, {}))
    waiter();
}

}  // namespace warren::service
