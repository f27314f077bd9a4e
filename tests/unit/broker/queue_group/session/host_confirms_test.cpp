// The confirms that wait for an unreachable host: those of forwarded messages, and of queues that
// may be full.
#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "broker/queue_group/session/held_commands.h"
#include "tests/unit/broker/queue_group/session/lost_host_fixture.h"

namespace warren::queue_group {
namespace {

class HostConfirmTest : public LostHostTest {
 protected:
  void publish_confirmed(const std::vector<QueueId>& queues) {
    Publish one;
    one.origin.tag = first_confirmed_tag;
    one.queues.assign(queues.begin(), queues.end());
    client->submit({ClientCommand(one)}, now);
    turn(*client);
  }
  QueueId publish_to_a_full_queue_of_a_lost_host() {
    meet();
    const QueueId full = declare_limited("0");
    lose();
    publish_confirmed({full});
    return full;
  }
  // As a shovel does.
  void forward(QueueId to) {
    Publish one = naming(to, {}, 0);
    one.needs_queue = true;
    client->submit({ClientCommand(one)}, now);
    turn(*client);
  }
  std::vector<OutcomeCode> codes() const {
    std::vector<OutcomeCode> all;
    for (const CommandOutcome& one : front.outcomes)
      all.push_back(one.outcome.code);
    return all;
  }
};

TEST_F(HostConfirmTest, AForwardedMessageIsConfirmedOnlyByItsHost) {
  meet();
  forward(queue);  // is in a batch when the host becomes unreachable
  lose();
  forward(queue);
  wait(*client, 1s);
  EXPECT_EQ(front.outcomes.size(), 1u);
  come_back();
  ASSERT_EQ(front.outcomes.size(), 3u);
  EXPECT_EQ(front.outcomes[1].outcome, Outcome());
  EXPECT_EQ(front.outcomes[2].outcome, Outcome());
  EXPECT_EQ(ready(queue), 3u);
}

TEST_F(HostConfirmTest, AForwardedMessageIsNackedAtTheTimeoutAndAtTheHostsEnd) {
  using enum OutcomeCode;
  meet();
  lose();
  forward(queue);
  wait(*client, config.publish_timeout);
  forward(queue);
  client->abandon(true);
  forward(queue);
  EXPECT_EQ(codes(), (std::vector{ok, timed_out, session_ended, session_ended}));
}

TEST_F(HostConfirmTest, AForwardedMessageIsNackedIfItsQueueOverflows) {
  config.held_bytes = 20'000;
  meet();
  lose();
  std::size_t forwarded = 0;
  for (; forwarded < 100 && exists(queue); ++forwarded)
    forward(queue);
  ASSERT_FALSE(exists(queue));
  EXPECT_EQ(front.outcomes.size(), 1 + forwarded);
  EXPECT_EQ(confirmed(), 1u);
}

TEST_F(HostConfirmTest, AForwardedMessageIsNackedIfItsQueueWasDeleted) {
  meet();
  fixture.run(catalog::DeleteQueue{queue});
  declare();  // gives the host the new catalog
  publish(*client, queue, now);
  forward(queue);
  settle(*client, front);
  EXPECT_EQ(codes(), (std::vector{OutcomeCode::queue_gone, OutcomeCode::session_ended}));
}

TEST_F(HostConfirmTest, OnlyItsHostAnswersForAQueueThatMayBeFull) {
  using enum OutcomeCode;
  meet();
  const QueueId limited = declare_limited("2");
  publish_confirmed({limited});  // is in a batch when the host becomes unreachable
  lose();
  publish_confirmed({queue, limited});
  publish_confirmed({limited});
  publish_confirmed({queue});
  EXPECT_EQ(codes(), (std::vector{ok, ok}));
  come_back();
  EXPECT_EQ(codes(), (std::vector{ok, ok, ok, ok, rejected}));
  ASSERT_TRUE(exists(limited));
  EXPECT_EQ(ready(limited), 2u);
  EXPECT_EQ(marks(), 0u);
}

TEST_F(HostConfirmTest, AFullQueueMayRefuseAMessageThatHasTimedOut) {
  const QueueId full = publish_to_a_full_queue_of_a_lost_host();
  wait(*client, config.publish_timeout);
  come_back();
  EXPECT_EQ(codes(), (std::vector{OutcomeCode::ok, OutcomeCode::timed_out}));
  EXPECT_TRUE(exists(full));
}

TEST_F(HostConfirmTest, TheHostsEndConfirmsAMessageForAQueueThatMayBeFull) {
  publish_to_a_full_queue_of_a_lost_host();
  client->abandon(true);
  turn(*client);
  EXPECT_EQ(codes(), (std::vector{OutcomeCode::ok, OutcomeCode::queue_gone}));
}

TEST_F(HostConfirmTest, OnlyTheTransactionsWithAQueueThatMayBeFullWaitForTheHost) {
  meet();
  const QueueId full = declare_limited("0");
  lose();
  prepare(1, {queue, full, queue}, true);
  EXPECT_EQ(front.outcomes.size(), 1u);
  prepare(2, {queue}, true);
  EXPECT_EQ(front.outcomes.size(), 2u);
  commit(2);
  come_back();
  EXPECT_EQ(std::ranges::count(codes(), OutcomeCode::rejected), 1);
  ASSERT_TRUE(exists(full) && exists(queue));
  EXPECT_EQ(ready(queue), 2u);
}

}  // namespace
}  // namespace warren::queue_group
