#include "broker/cluster/links/link_table.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

namespace warren::cluster {
namespace {

using namespace std::chrono_literals;

// The tables of several nodes, which sample and exchange reports as LinkWatch does.
class Mesh {
 public:
  explicit Mesh(std::uint32_t nodes) {
    for (NodeId node(1); node.value <= nodes; ++node)
      tables_.try_emplace(node, node);
    run(1s);
  }

  void mute(std::uint32_t from, std::uint32_t to) { unheard_.emplace(NodeId(from), NodeId(to)); }
  void cut(std::uint32_t a, std::uint32_t b) {
    mute(a, b);
    mute(b, a);
  }
  void mend() { unheard_.clear(); }
  const LinkTable& at(std::uint32_t node) const { return tables_.at(NodeId(node)); }
  bool ranks_above(std::uint32_t self, std::uint32_t other) const {
    return at(self).ranks().leads_better(NodeId(other), NodeId(self), GroupId(1));
  }

  void run(Milliseconds period) {
    for (const BootTime end = now_ + period; now_ < end; now_ += 100ms)
      for (auto& [node, table] : tables_)
        step(node, table);
  }

  std::map<std::uint32_t, std::uint32_t> groups_led;
  std::set<std::uint32_t> drained, without_lease, late;
  int exchanges = 0;

 private:
  void step(NodeId node, LinkTable& table) {
    LinkTable::Sample sample{.has_lease = !without_lease.contains(node.value),
                             .is_drained = drained.contains(node.value),
                             .groups_led = groups_led[node.value]};
    for (const auto& [other, unused] : tables_) {
      if (other != node) sample.peers.insert(other);
      if (unheard_.contains({other, node})) sample.missing.insert(other);
    }
    if (late.contains(node.value)) table.on_late(now_);
    table.on_sample(sample, now_);
    if (!table.wants_reports()) return;
    for (const NodeId other : sample.peers) {
      if (unheard_.contains({node, other})) continue;
      ++exchanges;
      tables_.at(other).on_report(table.report(), now_);
      if (!sample.missing.contains(other)) table.on_report(tables_.at(other).report(), now_);
    }
  }

  std::map<NodeId, LinkTable> tables_;
  std::set<std::pair<NodeId, NodeId>> unheard_;
  BootTime now_ = 1000s;
};

std::vector<BadLink> link_to(std::uint32_t node, bool is_down) {
  return {{NodeId(node), is_down}};
}

TEST(LinkTable, AHealthyClusterExchangesNothing) {
  Mesh mesh(3);
  mesh.run(10s);
  EXPECT_EQ(mesh.exchanges, 0);
  EXPECT_EQ(mesh.at(1).ranks(), LinkRanks());
}

TEST(LinkTable, BothEndsOfACutRankTheThirdNodeAboveThemselves) {
  Mesh mesh(3);
  mesh.cut(1, 2);
  mesh.run(LinkTable::patience - 100ms);
  EXPECT_FALSE(mesh.ranks_above(1, 3));
  mesh.run(300ms);
  EXPECT_EQ(mesh.at(1).state().bad, link_to(2, true));
  EXPECT_TRUE(mesh.ranks_above(1, 3));
  EXPECT_TRUE(mesh.ranks_above(2, 3));
  EXPECT_FALSE(mesh.ranks_above(3, 1));
  EXPECT_EQ(mesh.at(3).state().between_peers,
            (std::vector{std::pair(NodeId(1), NodeId(2)), std::pair(NodeId(2), NodeId(1))}));
  EXPECT_TRUE(mesh.at(1).state().between_peers.empty());
}

TEST(LinkTable, TheNodeThatIsNotHeardLearnsOfItFromTheOtherEnd) {
  Mesh mesh(3);
  mesh.mute(1, 2);
  mesh.run(1500ms);
  EXPECT_EQ(mesh.at(1).state().bad, link_to(2, true));
  EXPECT_EQ(mesh.at(2).state().bad, link_to(1, true));
}

TEST(LinkTable, ANodeThatFailsAndReturnsUnevenlyHasNoBadLink) {
  Mesh mesh(3);
  mesh.cut(1, 2);
  mesh.run(500ms);
  mesh.cut(3, 2);
  mesh.run(5s);
  EXPECT_TRUE(mesh.at(1).state().bad.empty());
  EXPECT_FALSE(mesh.at(1).is_deciding());
  mesh.mend();
  mesh.cut(1, 2);
  mesh.run(LinkTable::allowance);
  EXPECT_TRUE(mesh.at(1).state().bad.empty());
  mesh.run(1500ms);
  EXPECT_EQ(mesh.at(1).state().bad, link_to(2, true));
}

TEST(LinkTable, ShortOutagesAddUpAndAreForgottenAfterTheProbation) {
  Mesh mesh(3);
  for (int flap = 0; flap < 3; ++flap) {
    mesh.cut(1, 2);
    mesh.run(400ms);
    mesh.mend();
    mesh.run(2s);
  }
  EXPECT_EQ(mesh.at(1).state().bad, link_to(2, false));
  EXPECT_TRUE(mesh.ranks_above(1, 3));
  mesh.run(LinkTable::probation);
  EXPECT_EQ(mesh.at(3).ranks(), LinkRanks());
  mesh.exchanges = 0;
  mesh.run(5s);
  EXPECT_EQ(mesh.exchanges, 0);
}

TEST(LinkTable, ShortOutagesDoNotAddUpWhileEitherEndIsSlow) {
  for (const std::uint32_t slow : {1, 2}) {
    Mesh mesh(3);
    const auto stutter = [&mesh] {
      for (int stall = 0; stall < 10; ++stall) {
        mesh.mute(1, 2);
        mesh.run(300ms);
        mesh.mend();
        mesh.run(300ms);
      }
    };
    mesh.late = {slow};
    stutter();
    EXPECT_EQ(mesh.at(3).ranks(), LinkRanks()) << slow;
    mesh.late.clear();
    mesh.run(LinkTable::slow_for);
    stutter();
    EXPECT_EQ(mesh.at(2).state().bad, link_to(1, false)) << slow;
  }
}

TEST(LinkTable, ASlowNodeFindsACutLaterButKeepsAnEarlierVerdict) {
  Mesh slow(3), slowed(3);
  slow.late = {1};
  for (Mesh* mesh : {&slow, &slowed}) {
    mesh->cut(1, 2);
    mesh->run(1s);
    mesh->late = {1};
    mesh->run(1s);
  }
  EXPECT_TRUE(slow.at(1).state().bad.empty());
  EXPECT_EQ(slowed.at(1).state().bad, link_to(2, true));
  slow.run(1s);
  EXPECT_EQ(slow.at(1).state().bad, link_to(2, true));
}

TEST(LinkTable, ALinkThatIsDownCountsForMoreThanOneOnProbation) {
  Mesh mesh(3);
  mesh.cut(1, 2);
  mesh.run(2s);
  mesh.mend();
  mesh.cut(3, 2);
  mesh.run(2s);
  EXPECT_TRUE(mesh.ranks_above(3, 1));
}

TEST(LinkTable, ANodeWithoutALeaseRanksLastExceptForTheCatalog) {
  Mesh mesh(3);
  mesh.without_lease = {3};
  mesh.cut(1, 2);
  mesh.run(2s);
  EXPECT_FALSE(mesh.ranks_above(1, 3));
  EXPECT_TRUE(mesh.at(1).ranks().leads_better(NodeId(3), NodeId(1), catalog_group_id));
}

TEST(LinkTable, NoTwoNodesEverRankEachOtherAboveThemselves) {
  constexpr std::uint32_t nodes = 5, pairs = nodes * (nodes - 1) / 2;
  for (std::uint32_t cuts = 0; cuts < 1u << pairs; cuts += 7) {
    Mesh mesh(nodes);
    for (std::uint32_t a = 1, bit = 0; a <= nodes; ++a)
      for (std::uint32_t b = 1; b < a; ++b, ++bit)
        if ((cuts >> bit & 1) != 0) mesh.cut(a, b);
    for (int step = 0; step < 15; ++step) {
      mesh.run(100ms);
      for (std::uint32_t a = 1; a <= nodes; ++a)
        for (std::uint32_t b = 1; b < a; ++b)
          ASSERT_FALSE(mesh.ranks_above(a, b) && mesh.ranks_above(b, a)) << cuts;
    }
  }
}

TEST(LinkTable, ANodeIsStrandedOnlyWhileAnotherReachesMoreLeaders) {
  Mesh mesh(3);
  mesh.groups_led = {{1, 1}, {3, 7}};
  mesh.drained = {3};
  mesh.cut(1, 2);
  mesh.run(5s);
  EXPECT_FALSE(mesh.at(2).is_stranded());
  mesh.drained.clear();
  mesh.run(LinkTable::stranded_after + 300ms);
  EXPECT_TRUE(mesh.at(2).is_stranded());
  EXPECT_FALSE(mesh.at(1).is_stranded());
  EXPECT_FALSE(mesh.at(3).is_stranded());
  EXPECT_EQ(mesh.at(3).state().stranded_peers, std::vector{NodeId(2)});
  mesh.groups_led = {{3, 8}};
  mesh.run(LinkTable::stranded_after + 300ms);
  EXPECT_FALSE(mesh.at(2).is_stranded());
}

}  // namespace
}  // namespace warren::cluster
