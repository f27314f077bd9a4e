#include "broker/catalog/queue_placer.h"

#include <set>

#include "broker/catalog/commands/command_codec.h"
#include "broker/catalog/placement.h"
#include "tests/unit/broker/catalog/fixture.h"

namespace warren::catalog {
namespace {

// With two reactors each, node 1 leads groups 1, 4 and 7, node 2 leads 2, 5 and 8, and node 3 leads
// 3 and 6.
class QueuePlacing : public CatalogTest {
 protected:
  using Groups = std::multiset<std::uint32_t>;

  QueuePlacing() {
    ok(RaiseLevel{spread_level});
    for (std::uint32_t node = 1; node <= 3; ++node) {
      start(node);
      ok(DescribeNode{NodeId(node), {.reactors = 2}});
    }
  }

  Groups place(std::uint64_t count, const PlacementRequest& request,
               const Arguments& arguments = {}) {
    Groups groups;
    while (groups.size() < count) {
      DeclareQueue command = queue(request.super_stream + "-" + std::to_string(last_.value));
      command.arguments = arguments;
      command.placement = request;
      newest_ = ok(*decode_command(encode_command(command))).queue;
      groups.insert(catalog_.snapshot()->queue(newest_)->group.value);
    }
    return groups;
  }

  const Arguments stream_{text("x-queue-type", "stream")};
  const Arguments orders_{text("x-queue-affinity", "orders")};
  QueueId newest_;
};

TEST_F(QueuePlacing, BalancedQueuesUseEveryNodeThenEveryReactorThenEveryGroup) {
  EXPECT_EQ(place(3, {}), (Groups{1, 2, 3}));
  EXPECT_EQ(place(3, {}), (Groups{4, 5, 6}));
  EXPECT_EQ(place(6, {}), (Groups{3, 4, 5, 6, 7, 8}));
}

TEST_F(QueuePlacing, BalancedQueuesAvoidDeadAndDrainedNodes) {
  ok(NodeDead{NodeId(1), start(1)});
  ok(DescribeNode{NodeId(2), {.drained = true, .reactors = 2}});
  EXPECT_EQ(place(4, {}), (Groups{3, 3, 6, 6}));
}

TEST_F(QueuePlacing, ANodeFillsOneGroupOnEachReactorBeforeTheNext) {
  const Groups first = place(2 * group_fill_limit, {NodeId(1)});
  EXPECT_EQ(first.count(1), group_fill_limit);
  EXPECT_EQ(first.count(4), group_fill_limit);
  EXPECT_EQ(place(2, {NodeId(1)}), (Groups{4, 7}));
}

TEST_F(QueuePlacing, ANodePrefersTheGroupsThatItLeadsAndWillKeep) {
  EXPECT_EQ(place(2, {NodeId(1), {GroupId(2), GroupId(7)}}), (Groups{7, 7}));
  EXPECT_EQ(place(2, {NodeId(1), {GroupId(2), GroupId(5), GroupId(6)}}), (Groups{2, 5}));
}

TEST_F(QueuePlacing, PartitionsAreSpreadEvenlyBesideOtherQueues) {
  place(20, {NodeId(3)});
  EXPECT_EQ(place(6, {.super_stream = "a"}, stream_), (Groups{1, 2, 3, 4, 5, 6}));
  EXPECT_EQ(place(6, {.super_stream = "b"}, stream_), (Groups{3, 4, 5, 6, 7, 8}));
}

TEST_F(QueuePlacing, AnAffinityOverridesTheRequestedNode) {
  EXPECT_EQ(place(2, {NodeId(2)}, orders_), (Groups{2, 2}));
  EXPECT_EQ(place(1, {NodeId(3)}, orders_), Groups{2});
  EXPECT_EQ(place(1, {}, orders_), Groups{2});
  EXPECT_EQ(place(1, {}, {text("x-queue-affinity", "other")}), Groups{1});
}

TEST_F(QueuePlacing, AnAffinityEndsWithItsLastQueue) {
  place(1, {NodeId(2)}, orders_);
  const QueueId first = newest_;
  place(1, {NodeId(2)}, orders_);
  ok(DeleteQueue{std::exchange(newest_, {})});
  EXPECT_EQ(place(1, {NodeId(3)}, orders_), Groups{2});
  ok(DeleteQueue{first});
  ok(DeleteQueue{newest_});
  EXPECT_EQ(place(1, {NodeId(3)}, orders_), Groups{3});
}

// Released versions apply such commands too.
TEST_F(QueuePlacing, ACommandWithoutARequestIgnoresAffinities) {
  place(1, {NodeId(2)}, orders_);
  DeclareQueue command = queue("q");
  command.arguments = orders_;
  ok(command);
  EXPECT_EQ(catalog_.snapshot()->queue("/", "q")->group, GroupId(1));
}

TEST_F(QueuePlacing, ARestoredCatalogMakesTheSameChoices) {
  place(9, {NodeId(3)}, orders_);
  place(2, {.super_stream = "a"}, stream_);
  ok(RecordSizes{{{GroupId(2), 500}}, {{NodeId(1), 9000}}});
  const std::string stored = catalog_.snapshot_octets();
  const auto go_on = [this] {
    place(1, {}, orders_);
    place(5, {.super_stream = "a"}, stream_);
    return state();
  };
  const std::string expected = go_on();
  catalog_ = Catalog::restore(stored).value();
  last_ = catalog_.index();
  EXPECT_EQ(go_on(), expected);
  EXPECT_EQ(catalog_.snapshot()->group(GroupId(2))->size_mib, 500u);
  EXPECT_EQ(catalog_.snapshot()->node(NodeId(1))->capacity_mib, 9000u);
}

}  // namespace
}  // namespace warren::catalog
