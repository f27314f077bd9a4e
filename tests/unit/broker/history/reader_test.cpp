#include "broker/history/reader.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/unit/broker/history/recording.h"

namespace warren::history {
namespace {

class HistoryReader : public testing::Test {
 protected:
  static constexpr QueueRef queue{QueueId(50), first_group};
  static constexpr Key queue_key = key_of(Series::queue_lengths, 50);

  // Reads `count` samples from midnight on.
  Reader reader(std::uint32_t count) const {
    return {all_, {midnight.next(count - 1), count}, std::array{first_group, second_group}};
  }
  // The first value of each sample, with "-" for a gap.
  static std::string text(const metrics::Samples& samples) {
    std::string out;
    for (std::size_t time = 0; time < samples.times.size(); ++time) {
      const bool is_known = samples.coverage[time] == metrics::Coverage::known;
      out += (time == 0 ? "" : " ") + (is_known ? std::to_string(samples.at(time, 0)) : "-");
    }
    return out;
  }
  std::string lengths(std::uint32_t count, QueueRef of = queue) const {
    return text(reader(count).queue_lengths(std::array{of}).front());
  }
  void sample(std::initializer_list<Recording*> nodes, std::uint32_t count = 1) {
    for (Recording* node : nodes)
      node->sample_into(all_, count);
  }

  Collection all_;
};

TEST_F(HistoryReader, NothingIsKnownBeforeTheFirstRunOrBetweenRuns) {
  Recording before(1, midnight.next(2)), after(1, midnight.next(6), 2);
  for (Recording* run : {&before, &after}) {
    run->lead(first_group);
    run->lead(second_group);
    run->set(queue_key, {9});
    run->set(key_of(Series::lengths), {9});
    sample({run}, 2);
  }
  EXPECT_EQ(lengths(8), "- - 9 9 - - 9 9");
  EXPECT_EQ(text(reader(8).cluster_lengths()), "- - 9 9 - - 9 9");
}

TEST_F(HistoryReader, CountersDoNotFallWhenANodeRestarts) {
  Recording steady(1, midnight), before(2, midnight), after(2, midnight.next(3), 2);
  steady.add(key_of(Series::flow), {1});
  before.add(key_of(Series::flow), {100});
  before.add(key_of(Series::churn), {5});
  after.add(key_of(Series::flow), {10});
  sample({&steady}, 4);
  sample({&before, &after});
  EXPECT_EQ(text(reader(4).cluster_flow()), "101 101 101 111");
  EXPECT_EQ(text(reader(4).node_churn(NodeId(2))), "5 - - 5");
}

TEST_F(HistoryReader, AQueueFollowsItsLeadersAndIsUnknownWithoutOne) {
  Recording one(1, midnight), two(2, midnight);
  one.lead(first_group);
  one.set(queue_key, {7});
  one.set(key_of(Series::lengths), {7});
  two.lead(second_group);
  sample({&one}, 2);
  sample({&two}, 3);
  two.lead(first_group);
  two.set(queue_key, {8});
  two.set(key_of(Series::lengths), {8});
  sample({&two});
  EXPECT_EQ(lengths(4), "7 7 - 8");
  EXPECT_EQ(lengths(4, {QueueId(51), first_group}), "0 0 - 0");
  EXPECT_EQ(lengths(4, {QueueId(52), second_group}), "0 0 0 0");
  EXPECT_EQ(text(reader(4).queue_flows(std::array{queue}).front()), "0 0 - 0");
  EXPECT_EQ(text(reader(4).cluster_lengths()), "7 7 - 8");
}

TEST_F(HistoryReader, TwoLeadersAtOnceAreNotAdded) {
  Recording one(1, midnight), two(2, midnight);
  one.lead(second_group);
  for (Recording* node : {&one, &two}) {
    node->lead(first_group);
    node->set(queue_key, {7});
    node->set(key_of(Series::lengths), {7});
    sample({node});
  }
  EXPECT_EQ(lengths(1), "-");
  EXPECT_EQ(text(reader(1).cluster_lengths()), "-");
}

TEST_F(HistoryReader, AQueueOrVhostHasNoSamplesBeforeItWasCreated) {
  Recording node(1, midnight);
  node.lead(first_group);
  node.lead(second_group);
  sample({&node}, 2);
  node.set(key_of(Series::view), {101, 2});
  sample({&node});
  EXPECT_EQ(lengths(3, {QueueId(101), first_group}), "- - 0");
  const auto vhosts = reader(3).vhost_lengths(
      std::array{vhost_key(CatalogIndex(101), "new"), vhost_key(CatalogIndex(), "without id")});
  EXPECT_EQ(text(vhosts[0]), "- - 0");
  EXPECT_EQ(text(vhosts[1]), "0 0 0");
}

TEST_F(HistoryReader, ATransientQueueIsKnownWhileItsNodeRuns) {
  Recording one(1, midnight), two(2, midnight);
  sample({&one}, 2);
  sample({&two});
  EXPECT_EQ(lengths(2, {QueueId(5), local_group_of(NodeId(2))}), "0 -");
}

TEST_F(HistoryReader, AMovedQueueKeepsItsSamplesAndItsGaps) {
  Recording one(1, midnight), two(2, midnight);
  two.lead(second_group);
  sample({&one, &two});
  one.lead(first_group);
  sample({&one, &two});
  one.set(queue_key, {7});
  sample({&one, &two});
  one.set(queue_key, {0});
  one.add(key_of(Series::queue_moves, 50), {1});
  sample({&one, &two});
  two.set(queue_key, {8});
  two.add(key_of(Series::queue_moves, 50), {1});
  sample({&one, &two});
  EXPECT_EQ(lengths(5, {queue.id, second_group}), "- 0 7 - 8");
  EXPECT_EQ(lengths(2, {queue.id, second_group}), "- 0");
}

TEST_F(HistoryReader, SumsAreUnknownWhileSomeClientsAreNotRecorded) {
  Recording node(1, midnight);
  sample({&node});
  node.set(key_of(Series::view), {100, 2, 1});
  sample({&node});
  EXPECT_EQ(text(reader(2).cluster_flow()), "0 -");
}

TEST_F(HistoryReader, AfterAClockWasSetBackTheLaterRunReplacesTheOverlap) {
  Recording before(1, midnight), after(1, midnight.next(2), 2);
  for (const auto& [run, value] : {std::pair(&before, 1u), std::pair(&after, 10u)}) {
    run->lead(first_group);
    run->set(queue_key, {value});
    for (int i = 0; i < (run == &before ? 5 : 2); ++i) {
      run->add(key_of(Series::flow), {value});
      sample({run});
    }
  }
  EXPECT_EQ(lengths(5), "1 1 10 10 1");
  EXPECT_EQ(text(reader(5).cluster_flow()), "1 2 12 22 23");
}

TEST_F(HistoryReader, AnExchangeBeginsWithItsFirstMessageOrAfterItsDeletion) {
  const ExchangeRef exchange{VhostKey(3), "x"};
  const std::uint64_t id = exchange_id(exchange.vhost, exchange.name);
  Recording node(1, midnight);
  sample({&node}, 3);
  node.add(key_of(Series::exchange_flow, id), {4});
  sample({&node});
  EXPECT_EQ(text(reader(4).exchange_flows(std::array{exchange}).front()), "- - 0 4");
  node.add(key_of(Series::exchange_deletions, id), {1});
  sample({&node}, 2);
  EXPECT_EQ(text(reader(6).exchange_flows(std::array{exchange}).front()), "- - - - 0 0");
}

}  // namespace
}  // namespace warren::history
