#include "broker/protocols/kafka/groups/consumers/consumer_membership.h"

#include <random>
#include <set>
#include <utility>
#include <vector>

#include "tests/unit/broker/protocols/kafka/groups/consumers/consumer_rig.h"

namespace warren::kafka {
namespace {

using namespace std::chrono_literals;
using enum ErrorCode;

// It begins with a member "m" that has all four partitions.
class KafkaConsumers : public ConsumerRig {
 protected:
  KafkaConsumers() {
    send(joining("m"));
    converge();
  }
  void begin_revocation() {
    send(joining("n"));
    pass(1s);
    send(next("m"));
  }
  bool has_single_owners() const {
    std::set<std::pair<catalog::TopicId, std::int32_t>> seen;
    for (const auto& [id, client] : clients)
      for (const auto& [topic, partitions] : client.owned)
        for (const std::int32_t partition : partitions)
          if (!seen.emplace(topic, partition).second) return false;
    return true;
  }
};

TEST_F(KafkaConsumers, APartitionMovesOnlyAfterItsRelease) {
  const Heartbeat with_all = next("m");
  begin_revocation();
  EXPECT_EQ(share("m"), 2u);
  send(with_all);
  send(next("n"));
  EXPECT_EQ(clients["m"].epoch, 1);
  EXPECT_EQ(share("n"), 0u);
  EXPECT_FALSE(query(next("n")).needs_command);
  converge();
  EXPECT_EQ(share("n"), 2u);
  EXPECT_FALSE(query(next("m")).needs_command);
  EXPECT_EQ(send(with_all), fenced_member_epoch);
}

TEST_F(KafkaConsumers, AMemberThatKeepsRevokedPartitionsTimesOut) {
  const Heartbeat with_all = next("m");
  begin_revocation();
  for (int i = 0; i < 12; ++i) {
    EXPECT_EQ(query(with_all).error, none);
    query(next("n"));
    pass(5s);
  }
  EXPECT_EQ(query(with_all).error, unknown_member_id);
  converge();
  EXPECT_EQ(share("n"), 4u);
}

TEST_F(KafkaConsumers, ASessionStartsAgainAfterAnElectionOrAFreeze) {
  pass(9s);
  elect();
  pass(9s);
  now += 1min;
  settle();
  pass(9s);
  EXPECT_EQ(group().epoch(), 1);
  pass(1s);
  EXPECT_EQ(group().state(), GroupState::empty);
  pass(12min);
  EXPECT_EQ(table.memory_bytes(), 0u);
}

TEST_F(KafkaConsumers, ALostTargetIsComputedAgain) {
  applies_reports = false;
  send(joining("n"));
  pass(500ms);
  EXPECT_EQ(std::exchange(reported, {}).size(), 1u);
  applies_reports = true;
  pass(1s);
  EXPECT_EQ(group().state(), GroupState::reconciling);
}

TEST_F(KafkaConsumers, PartitionsOfALostResponseNeedNoRelease) {
  begin_revocation();
  converge();
  run(group_action::Leave{{"n"}});
  pass(1s);
  Heartbeat unchanged = next("m");
  unchanged.owned.reset();
  run(unchanged);
  send(joining("n"));
  pass(1s);
  EXPECT_EQ(run(unchanged).error, none);
  run(unchanged);
  send(next("n"));
  EXPECT_EQ(share("n"), 2u);
}

TEST_F(KafkaConsumers, AnOldEpochCommitsOnlyPartitionsThatItStillOwns) {
  begin_revocation();
  converge();
  EXPECT_EQ(commit("m", 1, 5), none);
  EXPECT_EQ(commit("m", 3, 5), stale_member_epoch);
  EXPECT_EQ(commit("", -1, 5), unknown_member_id);
  const group_action::Commit all{offsets("a", 6, 4).topics, {"m"}, 1};
  EXPECT_EQ(run(all).error, stale_member_epoch);
  run(group_action::Leave{{"n"}});
  converge();
  run(group_action::OpenTransaction{{7, 0, 1}});
  EXPECT_EQ(run(group_action::CommitInTransaction{{7, 0, 1}, all}).error, illegal_generation);
}

TEST_F(KafkaConsumers, MembersKeepOffsetsUntilATruncationRemovesThem) {
  commit("m", 1, 5);
  EXPECT_EQ(run(group_action::DeleteOffsets{"a", {0}}).error, group_subscribed_to_topic);
  EXPECT_EQ(run(group_action::Truncate{{{stream("a"), 2}}}).value, 1u);
  EXPECT_EQ(send(next("m")), unknown_member_id);
  send(joining("m"));
  converge();
  EXPECT_EQ(commit("m", 1, 5), stale_member_epoch);
}

TEST_F(KafkaConsumers, AnAbsentStaticMemberKeepsItsTargetForOneSession) {
  send(joining("x/1"));
  converge();
  send({name("x/1"), Heartbeat::leaves_temporarily});
  EXPECT_EQ(send(next("x/1")), fenced_member_epoch);
  pass(9s);
  converge();
  EXPECT_EQ(share("m"), 2u);
  pass(1s);
  converge();
  EXPECT_EQ(share("m"), 4u);
}

TEST_F(KafkaConsumers, ARecreatedTopicWaitsForTheOwnersOfTheOldOne) {
  Heartbeat newer = joining("n");
  newer.resolved->topics[0].id.high = 2;
  newer.resolved->resolved_at = CatalogIndex(9);
  send(newer);
  send(joining("lagging"));
  pass(1s);
  send(next("n"));
  EXPECT_EQ(share("n"), 0u);
  converge();
  for (const auto& [id, client] : clients)
    EXPECT_TRUE(client.owned.contains(newer.resolved->topics[0].id)) << id;
}

TEST_F(KafkaConsumers, ASubscriptionBeyondALimitChangesNothing) {
  const std::size_t before = table.memory_bytes();
  sizes['b'] = group_limits::partitions;
  EXPECT_EQ(send(joining("n", "b")), group_max_size_reached);
  Heartbeat large = joining("n");
  large.resolved->names.emplace_back(group_limits::membership_bytes, 'x');
  EXPECT_EQ(send(large), group_max_size_reached);
  EXPECT_EQ(table.memory_bytes(), before);
}

// A client gives up a request with its connection. That request is applied at any later time, even
// by a node that takes the client to be waiting.
TEST_F(KafkaConsumers, DelayedRequestsGiveNoPartitionTwoOwners) {
  const Names subscriptions{"a", "ab", "bc", "abc"};
  for (std::uint32_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    key.name = std::to_string(seed);
    clients.clear();
    std::map<std::string, std::uint64_t> connections;
    std::vector<std::pair<std::uint64_t, Heartbeat>> delayed;
    for (int step = 0; step < 300; ++step) {
      const std::string id = std::to_string(random() % 4);
      if (random() % 12 == 0) clients[id] = {};
      Heartbeat action =
          clients[id].epoch == 0 ? joining(id, subscriptions[random() % 4]) : next(id);
      if (action.epoch != 0 && random() % 3 == 0) action.owned.reset();
      connection = connections[id];
      if (random() % 4 == 0)
        delayed.emplace_back(connections[id]++, action);
      else
        ASSERT_EQ(send(action), none);
      if (!delayed.empty() && random() % 4 == 0) {
        std::swap(delayed[random() % delayed.size()], delayed.back());
        connection = delayed.back().first;
        run(delayed.back().second, random() % 2 == 0 ? 0 : UINT32_MAX);
        delayed.pop_back();
      }
      pass(30ms);
      ASSERT_TRUE(has_single_owners()) << step;
    }
    save();
    for (const auto& [id, client] : clients)
      send(client.epoch == 0 ? joining(id) : next(id));
    converge();
  }
}

}  // namespace
}  // namespace warren::kafka
