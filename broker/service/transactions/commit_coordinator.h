// CommitCoordinator: runs the two-phase commits of one reactor's clients, and finishes those that
// the leaders on this reactor report as overdue. All durable state is in the groups, so any number
// of coordinators may finish one transaction. Owned by LaneGroups; lives on its reactor.
// docs/internals/decisions/0026-atomic-transactions.md.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "broker/runtime/timer.h"
#include "broker/service/backend/group_key.h"
#include "broker/service/backend/groups.h"
#include "broker/service/transactions/commit_result.h"
#include "broker/service/transactions/commit_window.h"

namespace warren::service {

class CommitCoordinator final : private GroupSink {
 public:
  // A commit has a result after `time_limit` at the latest.
  CommitCoordinator(Groups& groups, runtime::Scheduler& reactor, Milliseconds time_limit)
      : groups_(groups), reactor_(reactor), time_limit_(time_limit) {}

  // See Groups::commit().
  void commit(SessionId self, GroupCommands commands, OnCommit done,
              const CommitOptions& options = {});
  // `step` is the prepare or decide that `group` has applied. Repeated calls are harmless.
  void recover(GroupId group, const queue::TransactionStep& step);
  // Calls `done`, possibly at once, when the commits that now involve that group have a result.
  void when_answered(GroupId group, std::function<void()> done);

 private:
  using Action = queue::TransactionAction;
  struct Job {
    std::uint64_t number = 0;
    queue::TransactionId id;
    GroupId primary;
    std::vector<GroupId> secondaries;
    GroupCommands unsent;
    CommitOptions options;      // `is_partial` follows the groups' answers
    CommitWindow::Items items;  // empty unless the options have a window
    Action phase = Action::prepare;
    std::vector<GroupId> awaited;  // have not answered in this phase
    std::vector<GroupId> skipped;  // unreachable secondaries, which get steps but are not awaited
    bool may_forget = true;
    bool has_waited_for_hosts = false;
    GroupId recovers;  // the group that reported it as overdue, or none
    OnCommit done;
    bool is_answered = false;
    std::vector<std::function<void()>> waiters;  // for the answer
    std::unique_ptr<runtime::Timer> timer, host_timer;
  };

  Job& add_job();
  static bool may_skip(const Job& job, GroupId group,
                       const std::vector<queue::ClientCommand>& commands);
  void undo(GroupId group, std::vector<queue::ClientCommand> commands);
  void start(Job& job);
  void start_waiting();
  queue::Origin origin_of(const Job& job, GroupId group, Action action) const;
  queue::TransactionStep step_of(const Job& job, GroupId group) const;
  void send_work(Job& job, GroupId group);
  void send_steps(Job& job, Action action, std::span<const GroupId> groups);
  void decide(Job& job);
  void abort(Job& job, const CommitResult& result);
  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override;
  void advance(Job& job, queue::Outcome outcome);
  void finish_commit(Job& job);
  void skip_hosts(Job& job);
  void erase_if_finished(const Job& job);
  void on_timeout(Job& job);
  static void answer(Job& job, const CommitResult& result);
  static void answer_committed(Job& job);

  Groups& groups_;
  runtime::Scheduler& reactor_;
  const Milliseconds time_limit_;
  GroupKey key_;  // opened on first use
  std::uint64_t last_job_ = 0, last_time_ = 0;
  std::map<std::uint64_t, Job> jobs_;
  std::set<std::pair<GroupId, queue::TransactionId>> recovering_;
  CommitWindow window_;
  std::set<std::uint64_t> waiting_;  // the jobs that have no room in the window
};

}  // namespace warren::service
