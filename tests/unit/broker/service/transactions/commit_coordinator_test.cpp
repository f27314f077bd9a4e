#include "broker/service/transactions/commit_coordinator.h"

#include <gtest/gtest.h>

#include "broker/queue_group/session/held_queues.h"

namespace warren::service {
namespace {

// Plays the groups and the reactor. The test answers each step and fires the timeout.
class CommitCoordinatorTest : public testing::Test, public Groups, public runtime::Scheduler {
 protected:
  using Code = queue::OutcomeCode;
  using Action = queue::TransactionAction;
  using Steps = std::map<std::uint32_t, Action>;
  using States = std::vector<CommitState>;

  void start(std::initializer_list<std::uint32_t> groups, const CommitOptions& options = {},
             const queue::ClientCommand& work = queue::Settle()) {
    GroupCommands commands;
    for (std::uint32_t group : groups)
      commands_of(commands, GroupId(group)).push_back(work);
    const auto done = [this](const CommitResult& result) {
      told.push_back(result.state);
      told_partial = result.is_partial;
    };
    coordinator.commit({NodeId(1), Incarnation(1)}, std::move(commands), done, options);
  }
  // Group 1 has the MQTT session, and the message goes to `target`.
  void start_mqtt(GroupId target) {
    GroupCommands commands;
    commands_of(commands, target).emplace_back(queue::Publish());
    commands_of(commands, GroupId(1)).emplace_back(queue::PartCommand());
    coordinator.commit({NodeId(1), Incarnation(1)}, std::move(commands),
                       [this](const CommitResult& result) { told.push_back(result.state); },
                       {.skips_unreachable = true});
  }
  // Expects exactly these new steps, and answers them.
  void exchange(const Steps& expected, Code code = Code::ok, queue::TransactionRefusal value = {}) {
    Steps found;
    std::vector<queue::CommandOutcome> outcomes;
    for (const auto& [group, step] : std::exchange(sent, {})) {
      found[group.value] = step.action;
      outcomes.push_back({step.origin, {code, std::to_underlying(value)}});
    }
    EXPECT_EQ(found, expected);
    sink->on_outcomes(outcomes);
  }

  struct ManualAlarm final : runtime::Alarm {
    explicit ManualAlarm(runtime::Task& task) : due(task) {}
    void set(BootTime, runtime::Task task) override { due = std::move(task); }
    void cancel() override {}
    runtime::Task& due;
  };
  std::unique_ptr<runtime::Alarm> make_alarm() override {
    return std::make_unique<ManualAlarm>(time_out);
  }
  BootTime now() const override { return {}; }
  std::uint64_t wall_ms() const override { return 0; }
  void post(runtime::Task) override {}
  void at_turn_end(runtime::Task) override {}

  std::uint64_t open(GroupSink* opened) override {
    sink = opened;
    return 1;
  }
  void submit(GroupId group, std::vector<queue::ClientCommand> commands) override {
    if (const auto* step = std::get_if<queue::TransactionStep>(&commands.back()))
      sent.emplace_back(group, *step);
    else if (goes_back(std::get<queue::Settle>(commands.back()).kind))
      requeued_in = group;
  }
  void submit_whole(GroupId group, std::vector<queue::ClientCommand> commands) override {
    if (const auto* publish = std::get_if<queue::Publish>(&commands[1]))
      published = publish->origin;
    submit(group, std::move(commands));
  }
  void commit(GroupCommands, OnCommit, const CommitOptions&) override {}
  void close(std::uint64_t, Done<void>) override {}
  bool writable(GroupId) const override { return true; }
  void when_writable(GroupId, std::function<void()>) override {}
  void when_all_decided(GroupId, std::function<void()>) override {}
  void grant(GroupId, queue_group::Credit) override {}
  void reply(peers::DirectReply, std::function<void(bool)>) override {}
  void ask_any(GroupId, queue_group::AnyQuery, Done<queue_group::Answer>) override {}

  GroupSink* sink = nullptr;
  std::vector<std::pair<GroupId, queue::TransactionStep>> sent;
  GroupId requeued_in;
  queue::Origin published;
  States told;
  bool told_partial = false;
  runtime::Task time_out;
  CommitCoordinator coordinator{*this, *this, Milliseconds(1)};
};

TEST_F(CommitCoordinatorTest, OneGroupNeedsOneStep) {
  start({1});
  exchange({{1, Action::decide}});
  exchange({});
  EXPECT_EQ(told, States{CommitState::committed});
}

TEST_F(CommitCoordinatorTest, ARaftGroupDecidesAndTheClientWaitsForAllCommits) {
  const std::uint32_t local = local_group_of(NodeId(1)).value;
  start({local, 1, 2});
  exchange({{local, Action::prepare}, {2, Action::prepare}});
  exchange({{1, Action::decide}});
  EXPECT_TRUE(told.empty());
  exchange({{local, Action::commit}, {2, Action::commit}});
  EXPECT_EQ(told, States{CommitState::committed});
  exchange({{1, Action::forget}});
}

TEST_F(CommitCoordinatorTest, ALatePrepareDoesNotReviveAnAbortedCommit) {
  start({1, 2});
  time_out();
  exchange({{2, Action::abort}});  // also answers the prepare
  exchange({});
  EXPECT_EQ(requeued_in, GroupId(1));
  EXPECT_EQ(told, States{CommitState::rolled_back});
}

TEST_F(CommitCoordinatorTest, ALateDecisionIsUnknownToTheClientAndStillCarriedOut) {
  start({1, 2});
  exchange({{2, Action::prepare}});
  time_out();
  exchange({{1, Action::decide}});
  exchange({{2, Action::commit}});
  EXPECT_EQ(told, States{CommitState::unknown});
}

TEST_F(CommitCoordinatorTest, AnUnknownDecisionAbortsNothing) {
  start({1, 2});
  exchange({{2, Action::prepare}});
  exchange({{1, Action::decide}}, Code::session_ended);
  exchange({});
  EXPECT_EQ(told, States{CommitState::unknown});
}

TEST_F(CommitCoordinatorTest, TheDecisionIsKeptWhileASecondaryMayLackIt) {
  start({1, 2});
  exchange({{2, Action::prepare}});
  exchange({{1, Action::decide}});
  time_out();
  EXPECT_EQ(told, States{CommitState::committed});
  exchange({{2, Action::commit}}, Code::session_ended);
  exchange({});
}

TEST_F(CommitCoordinatorTest, ARecoveringSecondaryAsksOnceAndForgetsNothing) {
  for (int report = 0; report < 2; ++report)
    coordinator.recover(GroupId(2), {{}, Action::prepare, {}, GroupId(1)});
  EXPECT_EQ(sent.size(), 1u);
  exchange({{1, Action::resolve}});
  exchange({{2, Action::commit}});
  exchange({});
}

TEST_F(CommitCoordinatorTest, AFullSecondaryMakesEveryLaterStepPartial) {
  start({1, 2}, {.allows_partial = true});
  exchange({{2, Action::prepare}}, Code::ok, queue::TransactionRefusal::full);
  EXPECT_TRUE(sent.at(0).second.is_partial);
  exchange({{1, Action::decide}});
  EXPECT_TRUE(sent.at(0).second.is_partial);
  exchange({{2, Action::commit}});
  EXPECT_TRUE(told_partial);
}

TEST_F(CommitCoordinatorTest, ARecoveringSecondaryLearnsThatTheDecisionIsPartial) {
  coordinator.recover(GroupId(2), {{}, Action::prepare, {}, GroupId(1)});
  exchange({{1, Action::resolve}}, Code::ok, queue::TransactionRefusal::full);
  EXPECT_TRUE(sent.at(0).second.is_partial);
}

TEST_F(CommitCoordinatorTest, ACommitWaitsForRoomOnlyInItsOwnGroups) {
  const CommitOptions narrow{.window_items = 1};
  start({1, 2}, narrow);
  start({3, 2}, narrow);
  start({2}, narrow);
  EXPECT_EQ(sent.back().second.action, Action::decide) << "one group stores nothing";
  sent.pop_back();
  start({4, 5}, narrow);
  EXPECT_EQ(sent.back().first, GroupId(5));
  sent.pop_back();
  EXPECT_EQ(sent.size(), 1u);
  exchange({{2, Action::prepare}});
  exchange({{1, Action::decide}});
  exchange({{2, Action::commit}});
  exchange({{1, Action::forget}});
  exchange({{2, Action::prepare}});
  exchange({{3, Action::decide}});
}

TEST_F(CommitCoordinatorTest, ACommitThatGetsNoRoomInTimeSendsNoStep) {
  start({1, 2}, {.window_items = 1});
  start({3, 2}, {.window_items = 1});
  std::exchange(time_out, nullptr)();
  EXPECT_EQ(told, States{CommitState::rolled_back});
  EXPECT_EQ(requeued_in, GroupId(2));
  exchange({{2, Action::prepare}}, Code::rejected);
  exchange({{2, Action::abort}});
  exchange({});
}

TEST_F(CommitCoordinatorTest, ATxCommitKeepsItsDecisionForASilentHost) {
  const std::uint32_t local = local_group_of(NodeId(2)).value;
  start({1, local}, {.skips_hosts = true});
  exchange({{local, Action::prepare}});
  exchange({{1, Action::decide}});
  time_out();
  EXPECT_EQ(told, States{CommitState::committed});
  exchange({{local, Action::commit}});
  exchange({{1, Action::forget}});
}

TEST_F(CommitCoordinatorTest, AnUnreachableHostGetsTheWorkOfEveryCommit) {
  const GroupId local = local_group_of(NodeId(2));
  for (int count = 0; count < 3000; ++count) {
    start({1, local.value}, {.skips_hosts = true}, queue::Publish());
    ASSERT_EQ(sent.back().first, local);
    const queue::CommandOutcome held{published, queue_group::held_outcome};
    sink->on_outcomes({&held, 1});
    ASSERT_EQ(sent.back().second.action, Action::decide);
  }
}

TEST_F(CommitCoordinatorTest, TheGroupOfAnMqttSessionDecides) {
  start_mqtt(GroupId(2));
  exchange({{2, Action::prepare}});
  exchange({{1, Action::decide}});
}

TEST_F(CommitCoordinatorTest, AnMqttCommitSkipsAnUnreachableHost) {
  const GroupId local = local_group_of(NodeId(2));
  start_mqtt(local);
  sent.clear();
  const queue::CommandOutcome unreachable{published, queue_group::held_outcome};
  sink->on_outcomes({&unreachable, 1});
  EXPECT_TRUE(sent.at(0).second.secondaries.empty());
  exchange({{1, Action::decide}});
  EXPECT_EQ(told, States{CommitState::committed});
  exchange({{local.value, Action::commit}});
  exchange({});
}

TEST_F(CommitCoordinatorTest, AnMqttCommitIsForgottenOnceItIsHeldForASilentHost) {
  const GroupId local = local_group_of(NodeId(2));
  start_mqtt(local);
  exchange({{local.value, Action::prepare}});
  exchange({{1, Action::decide}});
  const queue::CommandOutcome held{sent.at(0).second.origin, queue_group::held_outcome};
  sent.clear();
  time_out();
  exchange({});
  sink->on_outcomes({&held, 1});
  EXPECT_EQ(told, States{CommitState::committed});
  exchange({{1, Action::forget}});
}

}  // namespace
}  // namespace warren::service
