#include "broker/jobs/slot_holder.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <random>

namespace warren::jobs {
namespace {

// Nodes that see the catalog late, and whose writes are delayed, reordered or lost.
class SlotCluster {
 public:
  struct Node {
    Owner owner;
    SlotHolder holder;
    std::size_t seen = 0;  // an index into `tables_`
    std::uint64_t lease = 1;
    bool is_up = true, has_lease = true, is_drained = false;
    Slots running;
  };

  SlotCluster(std::size_t size, std::uint64_t seed) : random_(seed) {
    for (std::size_t number = 0; number < size; ++number)
      nodes.push_back({{fmt::format("n{}", number), 1}});
  }

  void random_step() {
    Node& node = nodes[random_() % nodes.size()];
    const std::uint64_t kind = random_() % 100;
    if (kind < 45) return poll(node);
    if (kind < 65) return void(node.seen = std::min(node.seen + 1, tables_.size() - 1));
    if (kind < 90) return commit_one();
    if (kind < 92) return void(node.is_drained = !node.is_drained);
    if (kind < 94) return node.is_up ? kill(node) : start(node);
    if (kind < 96) return lose_lease(node);
    node.has_lease = true;
  }

  static void kill(Node& node) {
    node.is_up = false;
    node.running.reset();
  }
  void start(Node& node) const {
    node = {{node.owner.node, node.owner.incarnation + 1}, {}, tables_.size() - 1};
  }
  static void lose_lease(Node& node) {
    node.has_lease = false;
    ++node.lease;
    node.running.reset();
  }

  // Returns the number of slots that were started.
  std::size_t settle() {
    starts_ = 0;
    for (std::size_t round = 0; round < 3 * nodes.size() + 3; ++round) {
      while (!writes_.empty())
        commit_one(false);
      for (Node& node : nodes) {
        node.seen = tables_.size() - 1;
        poll(node);
      }
    }
    EXPECT_TRUE(writes_.empty()) << "the table keeps changing";
    return starts_;
  }

  bool has_two_owners() const {
    Slots all;
    for (const Node& node : nodes) {
      if ((all & node.running).any()) return true;
      all |= node.running;
    }
    return false;
  }

  void expect_even_spread() const {
    std::vector<std::size_t> counts;
    std::size_t sum = 0;
    for (const Node& node : nodes) {
      if (node.is_up && node.has_lease && !node.is_drained)
        sum += counts.emplace_back(node.running.count());
      else
        EXPECT_TRUE(node.running.none());
    }
    if (counts.empty()) return;
    EXPECT_EQ(sum, slot_count);
    EXPECT_LE(std::ranges::max(counts), std::ranges::min(counts) + 1);
  }

  std::uint64_t revision() const { return tables_.back().revision; }

  std::vector<Node> nodes;

 private:
  void poll(Node& node) {
    if (!node.is_up || (!node.has_lease && random_() % 2 == 0)) return;
    const SlotTable& table = tables_[node.seen];
    SlotHolder::Facts facts{node.owner, node.lease, node.has_lease && !node.is_drained};
    for (const SlotTable::Member& member : table.members)
      if (std::ranges::none_of(nodes, [&](const Node& one) {
            return one.owner == member.owner && one.is_up && one.has_lease;
          }))
        facts.gone.push_back(member.owner);
    for (const Node& other : nodes)
      if (&other != &node && other.is_up && other.has_lease && !other.is_drained)
        facts.candidates.push_back(other.owner);
    const SlotHolder::Decision decision = node.holder.decide(table, facts);
    starts_ += (decision.running & ~node.running).count();
    node.running = decision.running;
    if (decision.proposal) writes_.push_back(*decision.proposal);
  }

  void commit_one(bool may_lose = true) {
    if (writes_.empty()) return;
    std::swap(writes_[random_() % writes_.size()], writes_.back());
    const bool is_lost = may_lose && random_() % 4 == 0;
    if (!is_lost && writes_.back().revision == revision() + 1) tables_.push_back(writes_.back());
    writes_.pop_back();
  }

  std::mt19937_64 random_;
  std::vector<SlotTable> tables_{SlotTable()};
  std::vector<SlotTable> writes_;
  std::size_t starts_ = 0;
};

TEST(SlotHolder, ASlotNeverHasTwoOwnersAndHasOneInTheEnd) {
  for (std::uint64_t seed = 1; seed <= 150; ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    SlotCluster cluster(1 + seed % 5, seed);
    for (int step = 0; step < 600; ++step) {
      cluster.random_step();
      ASSERT_FALSE(cluster.has_two_owners()) << "step " << step;
    }
    cluster.settle();
    ASSERT_FALSE(cluster.has_two_owners());
    cluster.expect_even_spread();
  }
}

TEST(SlotHolder, ANewTableStartsEachSlotOnce) {
  SlotCluster cluster(3, 1);
  EXPECT_EQ(cluster.settle(), slot_count);
  cluster.expect_even_spread();
}

TEST(SlotHolder, AFailoverTakesOneWriteAndMovesOnlyTheDeadNodesSlots) {
  SlotCluster cluster(3, 1);
  cluster.settle();
  const std::uint64_t before = cluster.revision();
  const std::size_t held = cluster.nodes[1].running.count();
  SlotCluster::kill(cluster.nodes[1]);
  EXPECT_EQ(cluster.settle(), held);
  EXPECT_EQ(cluster.revision(), before + 1);
}

TEST(SlotHolder, ANodeThatReturnsGetsItsShareAndNothingElseMoves) {
  SlotCluster cluster(3, 1);
  cluster.settle();
  SlotCluster::kill(cluster.nodes[1]);
  cluster.settle();
  cluster.start(cluster.nodes[1]);
  EXPECT_EQ(cluster.settle(), slot_count / 3);
  cluster.expect_even_spread();
}

TEST(SlotHolder, AnOfferedSlotResumesOnlyInANewRevision) {
  const Owner self{"a", 1};
  SlotTable table{5, {{self, 1, ~Slots()}}};
  SlotHolder holder;
  EXPECT_TRUE(holder.decide(table, {self, 1, false}).running.none());
  const SlotHolder::Decision revived = holder.decide(table, {self});
  EXPECT_TRUE(revived.running.none());
  ASSERT_TRUE(revived.proposal);
  EXPECT_TRUE(holder.decide(*revived.proposal, {self}).running.all());
}

TEST(SlotHolder, AfterAGapInTheLeaseNothingRunsUntilTheTableIsWritten) {
  const Owner self{"a", 1};
  SlotHolder holder;
  const SlotHolder::Decision first = holder.decide({5, {{self, 1, ~Slots()}}}, {self, 2});
  EXPECT_TRUE(first.running.none());
  ASSERT_TRUE(first.proposal);
  EXPECT_TRUE(holder.decide(*first.proposal, {self, 2}).running.all());
}

TEST(SlotTable, HasAStableText) {
  const std::string text =
      R"({"revision":3,"members":[{"node":"a","incarnation":2,"lease":4,"slots":[0,255]}]})";
  const SlotTable table = SlotTable::read(text);
  EXPECT_EQ(table.text(), text);
  EXPECT_EQ(table.holder_of(255), table.member({"a", 2}));
  EXPECT_EQ(table.holder_of(1), nullptr);
}

TEST(SlotTable, SpreadsSimilarKeysEvenly) {
  std::vector<int> counts(3);
  for (int number = 0; number < 1000; ++number)
    ++counts[slot_of(fmt::format("%2F/exchange/x{0}/up/x{0}", number)) % 3];
  EXPECT_GT(std::ranges::min(counts), 290);
}

}  // namespace
}  // namespace warren::jobs
