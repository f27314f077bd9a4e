// A flood is committed in large units, unless a light publisher would wait behind them.
#include "broker/queue_group/light_publishers.h"

#include "broker/queue_group/queue_replica.h"
#include "tests/unit/broker/queue_group/link_fixture.h"

namespace warren::queue_group {
namespace {

class FavouredFlood : public Link {
 protected:
  explicit FavouredFlood(std::shared_ptr<PublishRoom> shared = std::make_shared<PublishRoom>(8u
                                                                                             << 20))
      : Link({}, {.least_patience = 4ms, .patience = 10ms, .publish_room = shared}),
        room(std::move(shared)) {
    room->light_publishers = light;
  }

  // Returns the number of batches that these turns have sent.
  std::size_t flood(int turns) {
    const std::size_t before = to_host.size();
    for (int i = 0; i < turns; ++i) {
      publish(std::string(256u << 10, 'x'));
      client.turn(now);
    }
    return to_host.size() - before;
  }
  bool is_writable_after(BootTime time) {
    client.turn(now += time);
    return client.writable();
  }

  std::shared_ptr<LightPublishers> light = std::make_shared<LightPublishers>();
  std::shared_ptr<PublishRoom> room;
};

TEST_F(FavouredFlood, IsPausedLaterByASlowCommit) {
  flood(4);
  EXPECT_TRUE(is_writable_after(99ms));
  EXPECT_FALSE(is_writable_after(1ms));
}

TEST_F(FavouredFlood, StaysWithinItsWindow) {
  flood(12);
  EXPECT_FALSE(is_writable_after(10ms));
}

TEST_F(FavouredFlood, StaysWithinTheReactorsRoom) {
  room->bytes += room->limit;
  flood(1);
  EXPECT_FALSE(client.writable());
}

TEST_F(FavouredFlood, GathersFullBatchesAndNeedsNoTimerForTheRest) {
  EXPECT_EQ(flood(4), 4u);
  EXPECT_EQ(flood(4), 1u);
  EXPECT_EQ(flood(1), 0u);
  settle();
  EXPECT_EQ(outcomes.size(), 9u);
}

TEST_F(FavouredFlood, DoesNotHoldBackAnAck) {
  flood(5);
  const std::size_t before = to_host.size();
  client.submit({ClientCommand(Settle{{}, q})}, now);
  client.turn(now);
  EXPECT_EQ(to_host.size(), before + 1);
}

TEST_F(FavouredFlood, IsNotOvertakenByADrain) {
  flood(5);
  const auto batches = [this] {
    return std::ranges::count_if(to_host, [](const auto& sent) {
      return std::holds_alternative<session::Batch>(sent.body);
    });
  };
  const auto before = batches();
  client.ask(CheckLink{}, {}, now);
  client.turn(now);
  EXPECT_EQ(batches(), before + 1);
}

TEST_F(FavouredFlood, ExcludesManySmallMessages) {
  flood(1);
  for (int i = 0; i < 1024; ++i)
    publish("x");
  EXPECT_FALSE(light->are_active(now));
  EXPECT_FALSE(is_writable_after(10ms));
}

TEST_F(FavouredFlood, YieldsToALightPublisherOfAnotherGroup) {
  Told told;
  Program other({NodeId(1), fixture.incarnation()}, {.publish_room = room}, told);
  other.submit({ClientCommand(Publish())}, now);
  EXPECT_EQ(flood(8), 8u);
  EXPECT_FALSE(is_writable_after(10ms));
  settle();
  now += 2s;
  EXPECT_EQ(flood(8), 5u);
}

TEST_F(FavouredFlood, ReplicaFindsTheLightPublishersOfOtherNodes) {
  const LeaderSetting setting{.config = {.self = NodeId(1)}};
  QueueReplica replica(GroupId(2), leader, setting);
  replica.report_to(*light);
  std::uint64_t index = 0;
  std::map<NodeId, std::uint64_t> batches;
  const auto is_light = [&](NodeId node, const ClientCommand& command, std::size_t count = 1) {
    QueueEntry entry;
    entry.batches.push_back({.session = {node, Incarnation(1)},
                             .number = BatchNumber(++batches[node]),
                             .blob = encode_batch({}, std::vector(count, command))});
    EXPECT_TRUE(replica.apply(
        {raft::Term(1), raft::Index(++index), raft::EntryKind::command, encode_entry(entry)}));
    raft_group::IndexRanges dead;
    replica.on_applied(now, dead);
    return light->are_active(now);
  };
  EXPECT_FALSE(is_light(NodeId(1), Publish()));
  EXPECT_FALSE(is_light(NodeId(2), Settle()));
  EXPECT_FALSE(is_light(NodeId(2), Publish(), 64));
  EXPECT_FALSE(is_light(NodeId(2), Publish()));
  EXPECT_TRUE(is_light(NodeId(3), Publish()));
  now += 2s;
  EXPECT_TRUE(is_light(NodeId(2), Publish()));
}

}  // namespace
}  // namespace warren::queue_group
