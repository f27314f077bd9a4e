#include "broker/protocols/mqtt/session/session_opener.h"

#include <gtest/gtest.h>

#include "broker/base/codec.h"
#include "broker/catalog/level_6.h"
#include "broker/protocols/mqtt/state/fence_payloads.h"
#include "broker/protocols/mqtt/state/session_queries.h"
#include "tests/support/manual_reactor.h"
#include "tests/unit/broker/service/topology/scripted_definitions.h"

namespace warren::mqtt {
namespace {

// A clean start that arrived a second ago finds a persistent session. The test plays the leader.
class DelayedConnectTest : public testing::Test, public service::Groups, public service::GroupSink {
 protected:
  void SetUp() override {
    definitions.apply(catalog::RaiseLevel{catalog::level_6});
    opener.start(connect, "", reactor.now() - Milliseconds(1000));
    ASSERT_EQ(sent.size(), 1u);
    const queue::CommandOutcome in_use{sent[0].origin,
                                       {queue::OutcomeCode::in_use, existing.value}};
    on_outcomes({&in_use, 1});
  }
  void answer_after(Milliseconds delay, bool is_later) {
    reactor.hang(delay);
    ASSERT_TRUE(on_answer);
    ByteWriter out;
    out.boolean(is_later);
    std::exchange(on_answer, nullptr)(queue_group::Answer(std::optional(Bytes(out.take()))));
  }
  bool asks_about_the_last(Milliseconds period) const {
    return on_answer && asked.view() == mqtt_recent_use_query(record.key, existing, period).view();
  }
  bool has_ended_the_session() const {
    MqttOperation ending = connect;
    ending.epoch = existing;
    return sent.back().payload == mqtt_guarded_connect_command(ending);
  }

  void submit(GroupId, std::vector<queue::ClientCommand> batch) override {
    sent.push_back(std::get<queue::PartCommand>(batch.at(0)));
  }
  void ask_any(GroupId, queue_group::AnyQuery query, Done<queue_group::Answer> done) override {
    asked = std::get<queue_group::PartQuery>(query).payload;
    on_answer = std::move(done);
  }
  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override {
    commands.on_outcomes(outcomes);
  }

  std::uint64_t open(service::GroupSink*) override { return 1; }
  void close(std::uint64_t, Done<void>) override {}
  void submit_whole(GroupId, std::vector<queue::ClientCommand>) override {}
  void commit(service::GroupCommands, service::OnCommit, const service::CommitOptions&) override {}
  bool writable(GroupId) const override { return true; }
  void when_writable(GroupId, std::function<void()>) override {}
  void when_all_decided(GroupId, std::function<void()>) override {}
  void grant(GroupId, queue_group::Credit) override {}
  void reply(peers::DirectReply, std::function<void(bool)>) override {}

  const MqttEpoch existing{7};
  const MqttOperation connect{.action = MqttAction::connect, .clean_start = true};
  std::vector<queue::PartCommand> sent;
  Bytes asked;
  Done<queue_group::Answer> on_answer;
  bool is_refused = false;
  test::ManualReactor reactor;
  service::ScriptedDefinitions definitions;
  const MqttPorts ports{reactor, *this, definitions};
  RecordAddress record{GroupId(1)};
  RecordCommands commands{ports, *this};
  SessionOpener opener{ports, commands, record,
                       [this](const auto& opened) { is_refused = !opened; }};
};

TEST_F(DelayedConnectTest, APromptAnswerDecides) {
  EXPECT_TRUE(asks_about_the_last(Milliseconds(750)));
  answer_after(Milliseconds(250), false);
  EXPECT_TRUE(has_ended_the_session());
}

TEST_F(DelayedConnectTest, ASlowAnswerCannotHideALaterSession) {
  answer_after(Milliseconds(2000), false);
  EXPECT_TRUE(asks_about_the_last(Milliseconds(2750)));
  answer_after(Milliseconds(2000), true);
  EXPECT_TRUE(is_refused);
  EXPECT_FALSE(has_ended_the_session());
}

TEST_F(DelayedConnectTest, ALeaderThatIsAlwaysSlowDoesNotKeepTheClientOut) {
  for (int answers = 0; answers < 4; ++answers) {
    EXPECT_FALSE(has_ended_the_session());
    answer_after(Milliseconds(300), false);
  }
  EXPECT_TRUE(has_ended_the_session());
  EXPECT_FALSE(is_refused);
}

}  // namespace
}  // namespace warren::mqtt
