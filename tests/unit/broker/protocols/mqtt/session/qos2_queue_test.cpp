#include "broker/protocols/mqtt/session/qos2_queue.h"

#include <gtest/gtest.h>

#include "broker/protocols/mqtt/state/mqtt_encoding.h"
#include "tests/support/manual_reactor.h"

namespace warren::mqtt {
namespace {

// Plays the groups, and answers each commit when the test says so.
class Qos2QueueTest : public testing::Test, public service::Groups, public Qos2Queue::Owner {
 protected:
  using Ids = std::vector<std::uint16_t>;

  Qos2Queue::Step begin(std::uint16_t id, MqttAction action = MqttAction::receive) {
    return steps.add(action, id, [this, id](service::PublishResult result) {
      (result == service::PublishResult::refused ? refused : accepted).push_back(id);
    });
  }
  void complete(const Qos2Queue::Step& step, queue::UploadId upload = {}) {
    service::GroupCommands commands;
    service::commands_of(commands, GroupId(2)).emplace_back(queue::Publish{.upload = upload});
    steps.complete(*step, std::move(commands),
                   [this](const service::CommitResult&) { ++finished; });
  }
  // Expects a commit of exactly these ids, and answers it.
  void answer(const Ids& expected, const service::CommitResult& result = {}) {
    reactor.run();
    ASSERT_EQ(std::exchange(sent, {}), expected);
    if (on_commit) std::exchange(on_commit, nullptr)(result);
  }

  void commit(service::GroupCommands commands, service::OnCommit done,
              const service::CommitOptions& options) override {
    EXPECT_TRUE(options.skips_unreachable && !options.skips_full);
    EXPECT_FALSE(std::exchange(on_commit, std::move(done)));
    for (const queue::ClientCommand& command : service::commands_of(commands, record.group)) {
      MqttOperation operation;
      EXPECT_TRUE(decode_mqtt_operation(std::get<queue::PartCommand>(command).payload, operation));
      sent.insert(sent.end(), operation.packet_ids.begin(), operation.packet_ids.end());
    }
  }
  void on_step_failed(const service::CommitResult&) override { ++failures; }
  void on_steps_finished() override {}

  std::uint64_t open(service::GroupSink*) override { return 1; }
  void close(std::uint64_t, Done<void>) override {}
  void submit(GroupId, std::vector<queue::ClientCommand>) override {}
  void submit_whole(GroupId, std::vector<queue::ClientCommand>) override {}
  bool writable(GroupId) const override { return true; }
  void when_writable(GroupId, std::function<void()>) override {}
  void when_all_decided(GroupId, std::function<void()>) override {}
  void grant(GroupId, queue_group::Credit) override {}
  void reply(peers::DirectReply, std::function<void(bool)>) override {}
  void ask_any(GroupId, queue_group::AnyQuery, Done<queue_group::Answer>) override {}

  const service::CommitResult full{service::CommitState::rolled_back, "",
                                   queue::TransactionRefusal::full};
  test::ManualReactor reactor;
  const RecordAddress record{GroupId(1)};
  Ids sent, accepted, refused;
  service::OnCommit on_commit;
  int finished = 0, failures = 0;
  Qos2Queue steps{reactor, *this, record, *this};
};

TEST_F(Qos2QueueTest, StepsWaitForAnEarlierIncompleteOneAndShareItsCommit) {
  const auto first = begin(1);
  complete(begin(2));
  answer({});
  complete(first);
  answer({1, 2});
  EXPECT_EQ(accepted, (Ids{1, 2}));
  EXPECT_EQ(steps.bytes(), 0u);
}

TEST_F(Qos2QueueTest, AReusedIdAndAnUploadStartANewCommit) {
  complete(begin(1, MqttAction::release));
  complete(begin(1));
  complete(begin(2), queue::UploadId(7));
  complete(begin(3));
  for (const std::uint16_t id : Ids{1, 1, 2, 3})
    answer({id});
  EXPECT_TRUE(steps.empty());
}

TEST_F(Qos2QueueTest, AFullQueueRefusesOnlyItsOwnMessage) {
  complete(begin(1));
  complete(begin(2));
  answer({1, 2}, full);
  answer({1}, full);
  answer({2});
  EXPECT_EQ(refused, Ids{1});
  EXPECT_EQ(accepted, Ids{2});
  EXPECT_EQ(finished, 2);
}

TEST_F(Qos2QueueTest, NothingFollowsAnUnknownResult) {
  complete(begin(1));
  reactor.run();
  complete(begin(2));
  answer({1}, {service::CommitState::unknown});
  complete(begin(3));
  answer({});
  EXPECT_EQ(failures, 1);
  EXPECT_EQ(finished, 3);
  EXPECT_TRUE(accepted.empty() && refused.empty());
}

TEST_F(Qos2QueueTest, ClosingKeepsOnlyTheStepsBeforeAnIncompleteOne) {
  complete(begin(1));
  begin(2);
  complete(begin(3));
  steps.drop_incomplete();
  answer({1});
  EXPECT_TRUE(steps.empty());
}

TEST_F(Qos2QueueTest, AStepThatItsNodeRefusesFailsTheQueue) {
  steps.refuse(*begin(1, MqttAction::deliver));
  answer({});
  EXPECT_EQ(failures, 1);
  EXPECT_TRUE(accepted.empty() && refused.empty());
}

}  // namespace
}  // namespace warren::mqtt
