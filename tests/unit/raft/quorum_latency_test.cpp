#include "raft/quorum_latency.h"

#include <map>

#include "tests/unit/raft/fixture.h"

namespace warren::raft {
namespace {

class QuorumLatencyTest : public RaftTest {
 protected:
  QuorumLatencyTest() {
    lead(raft_);
    raft_.step(acknowledge(2, raft_.term(), Index(2)));
  }

  // `delays` has the round-trip time of each member that answers. Returns the number of handovers.
  std::size_t run(int ticks, const std::map<std::uint32_t, int>& delays) {
    std::size_t handovers = 0;
    for (const int end = now_ + ticks; now_ < end; ++now_) {
      for (; !replies_.empty() && replies_.begin()->first <= now_; replies_.erase(replies_.begin()))
        raft_.step(replies_.begin()->second);
      raft_.tick();
      const Ready ready = take(raft_);
      handovers += count(ready.messages, MessageKind::timeout_now);
      for (const Message& sent : ready.messages) {
        if (sent.kind != MessageKind::heartbeat_request || !delays.contains(sent.to.node)) continue;
        Message reply = from(sent.to.node, MessageKind::heartbeat_reply, sent.term);
        reply.round = sent.round;
        replies_.emplace(now_ + delays.at(sent.to.node), reply);
      }
    }
    return handovers;
  }

  Raft raft_ = founded(3);
  int now_ = 0;
  std::multimap<int, Message> replies_;
};

TEST_F(QuorumLatencyTest, ALeaderWhoseLinkBecomesSlowHandsOverOnce) {
  EXPECT_EQ(run(200, {{2, 1}, {3, 1}}), 0u);
  raft_.propose(data());  // no follower needs to have it
  EXPECT_EQ(run(90, {{2, 40}, {3, 40}}), 0u);
  EXPECT_EQ(run(40, {{2, 40}, {3, 40}}), 1u);
  EXPECT_EQ(run(1000, {{2, 40}, {3, 40}}), 0u);
  EXPECT_EQ(raft_.role(), Role::leader) << "until the successor asks for votes";
}

TEST_F(QuorumLatencyTest, TheHandoverDoesNotWaitForAVeryLateAnswer) {
  run(220, {{2, 1}, {3, 1}});
  EXPECT_EQ(run(120, {{2, 150}, {3, 150}}), 1u);
}

TEST_F(QuorumLatencyTest, ALeaderThatWasElectedOnASlowNetworkStays) {
  EXPECT_EQ(run(1000, {{2, 40}, {3, 40}}), 0u);
}

TEST_F(QuorumLatencyTest, ALeaderThatWasElectedDuringABurstIgnoresTheNextBursts) {
  for (int burst = 0; burst < 10; ++burst) {
    EXPECT_EQ(run(200, {{2, 45}, {3, 45}}), 0u);
    EXPECT_EQ(run(300, {{2, 1}, {3, 1}}), 0u);
  }
  run(3000, {{2, 1}, {3, 1}});
  EXPECT_EQ(run(200, {{2, 45}, {3, 45}}), 1u);
}

TEST_F(QuorumLatencyTest, RoundTripsAroundTheLimitChangeNothing) {
  EXPECT_EQ(run(4000, {{2, 28}, {3, 28}}), 0u);
  EXPECT_EQ(run(300, {{2, 45}, {3, 45}}), 0u);
}

TEST_F(QuorumLatencyTest, AFollowerIsReportedAsSlowWhileItAnswersLate) {
  run(200, {{2, 40}, {3, 1}});
  EXPECT_TRUE(raft_.progress().at(0).is_slow);
  EXPECT_FALSE(raft_.progress().at(1).is_slow);
  run(100, {{2, 15}, {3, 1}});
  EXPECT_FALSE(raft_.progress().at(0).is_slow);
}

TEST_F(QuorumLatencyTest, OneSlowFollowerChangesNothing) {
  run(200, {{2, 1}, {3, 1}});
  EXPECT_EQ(run(1000, {{2, 40}, {3, 1}}), 0u);
}

TEST_F(QuorumLatencyTest, PausesChangeNothing) {
  for (int pause = 0; pause < 5; ++pause) {
    EXPECT_EQ(run(200, {{2, 1}, {3, 1}}), 0u);
    EXPECT_EQ(run(80, {}), 0u);
  }
}

TEST_F(QuorumLatencyTest, ALeaderStaysIfTheOthersAreNoQuorum) {
  run(400, {{2, 1}});
  EXPECT_EQ(run(1000, {{2, 40}}), 0u);
}

TEST_F(RaftTest, AVoterWithALongerLogThanTheSuccessorCampaignsAtOnce) {
  Raft raft = founded(3);
  raft.step(append(Term(2), Index(1), Term(1), {2, 2}));
  Message request = asking(from(3, MessageKind::vote_request, Term(3)), Index(2), Term(2));
  request.transfer = true;
  raft.step(request);
  for (std::uint32_t tick = 0; tick < config_.reset_jitter_max_ticks; ++tick)
    raft.tick();
  EXPECT_EQ(raft.role(), Role::pre_candidate);
}

}  // namespace
}  // namespace warren::raft
