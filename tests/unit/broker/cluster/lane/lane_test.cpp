#include "broker/cluster/lane/lane.h"

#include <algorithm>
#include <chrono>

#include "tests/unit/broker/cluster/lane/lane_fixture.h"

namespace warren::cluster {
namespace {

constexpr GroupId local_of_2 = local_group_of(NodeId(2));

// The stream's Open that went to node 2 last; nothing: none did.
std::optional<session::Open> last_open(RecordingWorld& world) {
  std::optional<session::Open> found;
  for (const auto& [group, message] : world.to_hosts[NodeId(2)])
    if (const auto* open = std::get_if<session::Open>(&message.body); open && is_local(group))
      found = *open;
  return found;
}

TEST_F(LaneTest, StreamToALocalGroupNamesTheLifeThatItMeans) {
  Incarnation life = join(2);
  world.up = {NodeId(2)};
  begin();
  publish(local_of_2, QueueId(99));
  auto open = last_open(world);
  ASSERT_TRUE(open);
  EXPECT_EQ(open->host, life);
}

TEST_F(LaneTest, WhatIsSubmittedToADeadNodesLocalGroupIsDecidedAtOnce) {
  Incarnation life = join(2);
  fixture.run(catalog::NodeDead{NodeId(2), life});
  begin();
  publish(local_of_2, QueueId(99));
  ASSERT_EQ(world.outcomes.size(), 1u);
  EXPECT_EQ(world.outcomes[0].outcome.code, queue::OutcomeCode::queue_gone);
  EXPECT_EQ(world.sessions_ended, 0);
}

TEST_F(LaneTest, LocalGroupIsAbandonedWhenItsNodeIsFoundDeadInACatalogThatCameWhole) {
  Incarnation life = join(2);
  begin();
  publish(local_of_2, QueueId(99));
  EXPECT_TRUE(world.outcomes.empty());
  fixture.run(catalog::NodeDead{NodeId(2), life});
  catalog::Effects effects;
  effects.unknown = true;
  tell_catalog(effects);
  EXPECT_EQ(world.outcomes.size(), 1u);
}

TEST_F(LaneTest, NodeThatIsBornAgainIsMetUnderItsNewLife) {
  join(2);
  world.up = {NodeId(2)};
  begin();
  publish(local_of_2, QueueId(99));
  Incarnation life = join(2);
  tell_catalog();
  EXPECT_EQ(world.outcomes.size(), 1u);
  publish(local_of_2, QueueId(99));
  auto open = last_open(world);
  ASSERT_TRUE(open);
  EXPECT_EQ(open->host, life);
}

TEST_F(LaneTest, ReplicaThatMayHaveBeenHereBeforeATornTailAbstains) {
  config.may_lack_replicas = true;
  begin();
  ASSERT_EQ(store.created.size(), 1u);
  EXPECT_EQ(store.created[0].group, raft::GroupId(1));
  EXPECT_TRUE(store.created[0].abstain);
  with_lane([](Lane& l) { EXPECT_TRUE(l.groups().status(GroupId(1))->abstaining); });
}

raft::Message heartbeat_to(raft::MemberId member, raft::GroupId group = raft::GroupId(1)) {
  raft::Message message;
  message.kind = raft::MessageKind::heartbeat_request;
  message.group = group;
  message.from = {2, 2, 1};
  message.to = member;
  message.term = raft::Term(5);
  return message;
}

class LaneAfterPartitionTest : public LaneTest {
 protected:
  // Node 2, the leader of group 1, becomes reachable this long after the lease has expired.
  void reconnect_after(Milliseconds time) {
    begin();
    node_status.routes_until = reactor.now() + config.lease;
    reactor.wait(config.lease + time);
    publish(GroupId(1), QueueId(99));
    world.up = {NodeId(2)};
    with_lane([](Lane& l) { l.on_peer(NodeId(2), peers::PeerEvent::leaders_up); });
  }
  bool connects_within(Milliseconds time) {
    for (constexpr Milliseconds step{100}; time.count() > 0; time -= step) {
      lanes->receive({heartbeat_to(store.created.at(0).self)});
      reactor.run();
      reactor.wait(step);
    }
    return std::ranges::any_of(world.to_hosts[NodeId(2)], [](const auto& sent) {
      const auto& [group, message] = sent;
      return group == GroupId(1);
    });
  }
};

TEST_F(LaneAfterPartitionTest, SessionsConnectAtOnceAfterAShortPartition) {
  reconnect_after(Milliseconds(5'000));
  EXPECT_TRUE(connects_within(Milliseconds(100)));
}

TEST_F(LaneAfterPartitionTest, SessionsWaitForALeaseIfTheNodeMayBeDeclaredDead) {
  reconnect_after(Milliseconds(57'000));
  EXPECT_FALSE(connects_within(Milliseconds(500)));
  node_status.routes_until = reactor.now() + config.lease;
  EXPECT_TRUE(connects_within(Milliseconds(100)));
}

TEST_F(LaneAfterPartitionTest, TheWaitForALeaseEndsWithinTheGracePeriod) {
  reconnect_after(Milliseconds(57'000));
  EXPECT_FALSE(connects_within(Milliseconds(1'000)));
  with_lane([](Lane& l) { l.on_peer(NodeId(3), peers::PeerEvent::leaders_up); });
  EXPECT_TRUE(connects_within(Milliseconds(700)));
}

TEST_F(LaneTest, ReplicaThatLeftAndCameBackOnTheSameDiskBeginsAnew) {
  begin();
  const raft::MemberId again{1, 1, 77};
  lanes->receive({heartbeat_to(again)});
  reactor.run();
  ASSERT_EQ(store.removed.size(), 1u);
  ASSERT_EQ(store.created.size(), 2u);
  EXPECT_EQ(store.created[1].self, again);
  with_lane([](Lane& l) {
    auto status = l.groups().status(GroupId(1));
    EXPECT_EQ(status->term, raft::Term(5));
    EXPECT_TRUE(status->configuration.voters.empty());
  });
}

TEST_F(LaneTest, ReplicaIsNotGivenUpForAnotherDiskOrAnOlderName) {
  begin();
  lanes->receive({heartbeat_to({1, 9, 77}), heartbeat_to({1, 1, 0}), heartbeat_to({3, 1, 77})});
  reactor.run();
  EXPECT_TRUE(store.removed.empty());
}

class Follower : public LaneTest {
 protected:
  Follower() {
    config.groups.raft.rest_ticks = 30;
    config.groups.raft.election_min_ticks = config.groups.raft.election_max_ticks = 100;
    with_lane([&](Lane& l) {
      l.groups().create(GroupId(1), self, {{self, {2, 2, 1}}, {}}, reactor.now());
    });
    hear_leader();
  }
  void hear_leader() {
    lanes->receive({heartbeat_to(self)});
    reactor.run();
    store.memory().sync();
    for (std::uint64_t number : store.memory().take_completed())
      with_lane([&](Lane& l) { l.groups().driver().on_written(number); });
  }
  bool asks_for_votes() {
    return std::ranges::count(world.raft[NodeId(2)], raft::MessageKind::pre_vote_request,
                              &raft::Message::kind) > 0;
  }
  const raft::MemberId self{1, 1, 1};
};

TEST_F(Follower, SlowTurnsDoNotSlowRaftsClocksDown) {
  for (int turn = 0; turn < 34; ++turn)
    reactor.hang(Milliseconds(30));
  EXPECT_TRUE(asks_for_votes());
}

TEST_F(Follower, SleepsAndCountsItsLeadersSilenceFromTheLastHeartbeat) {
  reactor.wait(Milliseconds(290));
  hear_leader();
  reactor.wait(Milliseconds(990));
  EXPECT_FALSE(asks_for_votes());
  EXPECT_LE(reactor.wake_ups, 5);
  reactor.wait(Milliseconds(10));
  EXPECT_TRUE(asks_for_votes());
}

TEST_F(Follower, ThatWasStoppedReadsWhatCameBeforeItAsksForVotes) {
  reactor.hang(std::chrono::seconds(10));
  EXPECT_FALSE(asks_for_votes());
}

TEST_F(LaneTest, ReplicaOnAWholeStoreDoesNotAbstain) {
  begin();
  ASSERT_EQ(store.created.size(), 1u);
  EXPECT_FALSE(store.created[0].abstain);
}

}  // namespace
}  // namespace warren::cluster
