#include "broker/protocols/kafka/groups/consumers/assignors.h"

#include <algorithm>
#include <random>

#include "tests/unit/broker/protocols/kafka/groups/consumers/consumer_rig.h"

namespace warren::kafka {
namespace {

class KafkaAssignors : public ConsumerRig {
 protected:
  // Every partition has a subscriber, and no other subscriber has two partitions fewer.
  void expect_balance() {
    pass(GroupWatch::target_pause);
    std::map<std::uint64_t, std::size_t> counts;
    for (const auto& [topic, partitions] : group().partitions().topics())
      for (const auto& partition : partitions)
        ++counts[partition.target];
    for (const auto& [topic, partitions] : group().partitions().topics()) {
      std::set<std::uint64_t> subscribers;
      std::size_t fewest = SIZE_MAX;
      for (const auto& [id, member] : group().members())
        if (std::ranges::count(group().subscriptions().at(member.subscription).names, topic.name) >
            0) {
          subscribers.insert(member.number);
          fewest = std::min(fewest, counts[member.number]);
        }
      for (const auto& partition : partitions) {
        ASSERT_TRUE(subscribers.contains(partition.target));
        ASSERT_LE(counts[partition.target], fewest + 1);
      }
    }
  }
  std::size_t moved_by(GroupAction action) {
    const TargetAssignment before = compute_target(group()).targets;
    EXPECT_EQ(run(std::move(action)).error, ErrorCode::none);
    expect_balance();
    std::size_t moved = 0;
    const TargetAssignment after = compute_target(group()).targets;
    for (const auto& [id, targets] : after)
      for (std::size_t i = 0; i < targets.size(); ++i)
        if (targets[i] != before.at(id)[i]) ++moved;
    return moved;
  }
};

TEST_F(KafkaAssignors, UniformMovesNoMorePartitionsThanNecessary) {
  sizes = {{'a', 6'000}, {'b', 4'000}};
  for (int i = 0; i < 1'000; ++i)
    apply({.key = key, .action = joining(std::to_string(i), "ab"), .connection = connection});
  settle();
  expect_balance();
  EXPECT_EQ(moved_by(group_action::Leave{{"17"}}), 10u);
  EXPECT_EQ(moved_by(joining("new", "ab")), 10u);
}

TEST_F(KafkaAssignors, UniformBalancesDifferentSubscriptions) {
  for (std::uint32_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    key.name = std::to_string(seed);
    for (const char topic : std::string_view("abcdef"))
      sizes[topic] = static_cast<std::uint32_t>(1 + random() % 30);
    for (int step = 0; step < 20; ++step) {
      std::string topics;
      for (const auto& [topic, size] : sizes)
        if (random() % 3 == 0) topics += topic;
      run(joining(std::to_string(random() % 10), topics));
      run(group_action::Leave{{std::to_string(random() % 30)}});
      expect_balance();
    }
  }
}

TEST_F(KafkaAssignors, RangeGivesAMemberTheSamePartitionsOfEqualTopics) {
  for (Heartbeat action : {joining("m", "abc"), joining("n", "ab"), joining("x/1", "abc")}) {
    action.assignor = Assignor::range;
    send(action);
  }
  converge();
  const catalog::TopicId a{1, 'a'}, b{1, 'b'}, c{1, 'c'};
  EXPECT_EQ(clients["x/1"].owned, (PartitionSet{{a, {0, 1}}, {b, {0, 1}}, {c, {0, 1, 2, 3}}}));
  EXPECT_EQ(clients["m"].owned, (PartitionSet{{a, {2}}, {b, {2}}, {c, {4, 5, 6}}}));
  EXPECT_EQ(clients["n"].owned, (PartitionSet{{a, {3}}, {b, {3}}}));
}

}  // namespace
}  // namespace warren::kafka
