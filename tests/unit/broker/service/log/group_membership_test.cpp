#include "broker/service/log/group_membership.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <list>
#include <random>

#include "tests/unit/broker/service/log/consumer_cluster.h"

namespace warren::service {
namespace {

struct GroupReader final : GroupMembership::Listener {
  GroupReader(ConsumerCluster::Node& on, QueueId stream, std::uint32_t partition)
      : node(on), channel(on.context) {
    channel.on_declared_dead = [this] {
      if (membership) membership->on_declared_dead();
    };
    membership.emplace(channel, GroupMembership::Request{stream, "g", partition}, *this);
  }

  void on_joined(const Result<void>& result) override {
    if (!result) membership.reset();
  }
  void on_activated() override {
    EXPECT_FALSE(std::exchange(is_active, true));
    is_finishing = false;
  }
  void on_deactivated() override {
    EXPECT_TRUE(std::exchange(is_active, false));
    is_finishing = !node.is_dead;
  }
  void on_excluded(const Error& error) override { ADD_FAILURE() << error.text; }
  void answer() {
    if (std::exchange(is_finishing, false)) membership->release();
  }
  // It is reading, or its client is still storing its last offset.
  bool is_working() const {
    return membership && (membership->may_read() || (is_finishing && !node.is_dead));
  }

  ConsumerCluster::Node& node;
  ConsumerChannel channel;
  std::optional<GroupMembership> membership;
  bool is_active = false, is_finishing = false;
};

void take_random_step(ConsumerCluster& cluster, std::list<GroupReader>& readers,
                      std::uint32_t partition, std::mt19937& random) {
  ConsumerCluster::Node& node = cluster.nodes[random() % cluster.nodes.size()];
  const auto reader = std::next(readers.begin(), random() % std::max(readers.size(), 1uz));
  const auto action = random() % 100;
  if (action < 35) {
    node.send_one();
  } else if (action < 70) {
    node.receive_one();
  } else if (action < 78) {
    if (readers.size() < 6) readers.emplace_back(node, cluster.stream, partition);
  } else if (action < 82) {
    if (reader != readers.end()) readers.erase(reader);
  } else if (action < 94) {
    if (reader != readers.end()) reader->answer();
  } else if (action < 95) {
    node.declare_dead();
    for (GroupReader& one : readers)
      one.is_finishing &= &one.node != &node;
  } else if (node.is_dead) {
    node.come_back();
  }
}

TEST(GroupMembership, TwoMembersNeverWorkAtOnceAndOneIsActiveInTheEnd) {
  int with_active_member = 0;
  for (std::uint32_t seed = 0; seed < 40; ++seed) {
    ConsumerCluster cluster(3);
    std::mt19937 random(seed);
    std::list<GroupReader> readers;
    const std::uint32_t partition = seed % 4;
    const auto working = [&] { return std::ranges::count_if(readers, &GroupReader::is_working); };
    cluster.run([&] {
      for (int step = 0; step < 600 && !testing::Test::HasFailure(); ++step) {
        take_random_step(cluster, readers, partition, random);
        EXPECT_LE(working(), 1) << "seed " << seed << ", step " << step;
        with_active_member += static_cast<int>(working());
      }
      for (ConsumerCluster::Node& node : cluster.nodes)
        if (node.is_dead) node.come_back();
    });
    // Members join again after a timer, so this takes several turns of the reactor.
    for (bool is_settled = false; !is_settled && !testing::Test::HasFailure();)
      cluster.run([&] {
        for (GroupReader& reader : readers)
          reader.answer();
        cluster.pass_on_all();
        readers.remove_if([](const GroupReader& reader) { return !reader.membership; });
        EXPECT_LE(working(), 1) << "seed " << seed;
        const auto& groups = cluster.consumers().groups;
        is_settled = groups.empty()
                         ? readers.empty()
                         : groups.at("g").members().size() == readers.size() &&
                               std::ranges::count_if(readers, &GroupReader::is_active) == 1;
      });
    cluster.run([&] {
      readers.clear();
      cluster.pass_on_all();
      EXPECT_TRUE(cluster.consumers().empty()) << "seed " << seed;
    });
  }
  EXPECT_GT(with_active_member, 4000);
}

TEST(GroupMembership, AnActiveMemberDoesNotReadWithoutItsNodesLease) {
  ConsumerCluster cluster(1);
  cluster.run([&] {
    GroupReader reader(cluster.nodes[0], cluster.stream, 0);
    cluster.pass_on_all();
    EXPECT_TRUE(reader.membership->may_read());
    cluster.nodes[0].door.routable = false;
    EXPECT_FALSE(reader.membership->may_read());
  });
}

}  // namespace
}  // namespace warren::service
