#include "broker/history/collection.h"

#include <gtest/gtest.h>

#include "broker/history/reader.h"
#include "tests/unit/broker/history/recording.h"

namespace warren::history {
namespace {

void fetch(Collection& into, const Collection& from, std::size_t enough_bytes = 1u << 20) {
  for (const std::string& record : from.missing(into.summary(), enough_bytes))
    into.add(Record::decode(record).value());
}

std::size_t known_count(const metrics::Samples& samples) {
  return static_cast<std::size_t>(std::ranges::count(samples.coverage, metrics::Coverage::known));
}

TEST(Collection, ANodeFetchesOnlyWhatItLacks) {
  Collection own, copy;
  Recording node(1, midnight);
  node.sample_into(own, 50);
  fetch(copy, own);
  node.add(key_of(Series::flow), {4});
  node.sample_into(own, 2);
  const auto records = own.missing(copy.summary(), 1000);
  ASSERT_EQ(records.size(), 1u);
  EXPECT_EQ(Record::decode(records[0])->after, midnight.next(49));
  fetch(copy, own);
  EXPECT_EQ(copy.find(node.run())->record(), own.find(node.run())->record());
  EXPECT_TRUE(own.missing(copy.summary(), 1000).empty());
}

TEST(Collection, ACopyThatEndsAtAThinnedTimeIsReplaced) {
  Collection own, copy;
  Recording node(1, midnight);
  node.sample_into(own, 3);
  fetch(copy, own);
  node.sample_into(own, 20 * minute);
  own.trim(midnight.next(20 * minute));
  fetch(copy, own);
  EXPECT_EQ(copy.find(node.run())->record(), own.find(node.run())->record());
}

TEST(Collection, ARecordAfterAMissedOneIsIgnored) {
  Collection copy;
  Recording node(1, midnight), unknown(2, midnight);
  node.sample_into(copy);
  for (Recording* one : {&node, &unknown}) {
    one->sample();
    one->sample_into(copy);
  }
  EXPECT_EQ(copy.find(node.run())->last, midnight);
  EXPECT_EQ(copy.find(unknown.run()), nullptr);
}

TEST(Collection, NoPartOfARecordIsAccepted) {
  Collection own;
  Recording node(1, midnight);
  node.add(key_of(Series::queue_flow, 5), {4});
  node.sample_into(own, 2);
  const std::string record = own.find(node.run())->record();
  ASSERT_TRUE(Record::decode(record));
  for (std::size_t size = 0; size < record.size(); ++size)
    EXPECT_FALSE(Record::decode(record.substr(0, size))) << size;
  EXPECT_FALSE(Record::decode(record + "x"));
}

TEST(Collection, AResetDeletesTheNodesEarlierRunsEverywhere) {
  Collection own, copy;
  Recording before(1, midnight), other(2, midnight), after(1, midnight.next(5), 2);
  before.sample_into(own, 5);
  other.sample_into(own, 5);
  fetch(copy, own);
  const Collection stale = copy;
  after.follow_reset();
  after.sample_into(own);
  Collection restarted;
  fetch(restarted, own);
  for (Collection* one : {&copy, &restarted}) {
    fetch(*one, own);
    fetch(*one, stale);
    EXPECT_EQ(one->find(before.run()), nullptr);
    EXPECT_EQ(one->archives().size(), 2u);
  }
}

TEST(Collection, KeepsAWeekOfTheClusterAndADayOfQueuesExactly) {
  Collection collection;
  Recording node(1, midnight);
  node.lead(first_group);
  node.sample_into(collection);
  constexpr std::uint32_t step = 10 * minute, steps = 8 * day / step;
  for (std::uint32_t i = 1; i <= steps; ++i) {
    node.add(key_of(Series::flow), {1});
    node.set(key_of(Series::queue_lengths, 5), {i});
    collection.add(node.sample(step));
    if (i % 16 == 0) collection.trim(midnight.next(i * step));
  }
  const Period now = midnight.next(8 * day);
  const std::array groups{first_group};
  const std::array queues{QueueRef{QueueId(5), first_group}};
  const auto flow = Reader(collection, {now, 8 * 24 + 1, hour}, groups).cluster_flow();
  EXPECT_EQ(known_count(flow), 7u * 24 + 3);
  EXPECT_EQ(flow.at(24, 0), day / step);
  const auto lengths = Reader(collection, {now, 145, step}, groups).queue_lengths(queues).front();
  EXPECT_EQ(known_count(lengths), 145u);
  EXPECT_EQ(lengths.at(0, 0), steps - 144);
  EXPECT_LT(collection.memory_bytes(), 64u << 10);

  collection.trim(now.next(2 * day));
  EXPECT_TRUE(collection.find(node.run())->track(TrackKind::queues).points().empty());
  collection.trim(now.next(8 * day));
  EXPECT_TRUE(collection.archives().empty());
}

TEST(Collection, UnchangedQueuesCostAFewBytesOnce) {
  Collection idle, filled;
  Recording without(1, midnight), with(1, midnight);
  for (std::uint64_t queue = 1; queue <= 10'000; ++queue)
    with.add(key_of(Series::queue_lengths, queue), {500, 500});
  without.sample_into(idle, 100);
  with.sample_into(filled, 100);
  EXPECT_LT(filled.memory_bytes() - idle.memory_bytes(), 10'000u * 7);
}

TEST(Collection, BusyQueuesLoseResolutionToTheBudgetButTheClusterDoesNot) {
  constexpr std::size_t budget = 120'000;
  Collection collection(budget);
  Recording node(1, midnight);
  node.lead(first_group);
  for (std::uint32_t i = 0; i <= 10 * minute; ++i) {
    for (std::uint64_t queue = 1; queue <= 300; ++queue)
      node.add(key_of(Series::queue_flow, queue), {100});
    node.sample_into(collection);
    collection.trim(midnight.next(i));
    ASSERT_LE(collection.memory_bytes(), budget);
  }
  const Reader reader(collection, {midnight.next(10 * minute), 121}, std::array{first_group});
  EXPECT_EQ(known_count(reader.cluster_flow()), 121u);
  const auto flow = reader.queue_flows(std::array{QueueRef{QueueId(9), first_group}}).front();
  EXPECT_LT(known_count(flow), 80u);
  EXPECT_EQ(flow.coverage[1], metrics::Coverage::coarse);
  for (std::size_t time = 0; time <= 120; time += minute) {
    EXPECT_EQ(flow.coverage[time], metrics::Coverage::known);
    EXPECT_EQ(flow.at(time, 0), 100 * (time + 1));
  }
}

TEST(Collection, QueuesThatDoNotFitAtAllAreUnknownRatherThanEmpty) {
  Collection collection(6000);
  Recording node(1, midnight);
  node.lead(first_group);
  for (std::uint64_t queue = 1; queue <= 2000; ++queue)
    node.add(key_of(Series::queue_lengths, queue), {500});
  node.sample_into(collection);
  collection.trim(midnight);
  node.sample_into(collection);
  EXPECT_LE(collection.memory_bytes(), 6000u);
  const Reader reader(collection, {midnight.next(), 2}, std::array{first_group});
  EXPECT_EQ(known_count(reader.queue_lengths(std::array{QueueRef{QueueId(9), first_group}})[0]),
            0u);
  EXPECT_EQ(known_count(reader.cluster_flow()), 2u);
}

TEST(Collection, ANodeThatKeepsRestartingDisplacesOnlyItsShortRuns) {
  Collection collection;
  Recording long_run(1, midnight);
  long_run.sample_into(collection, 9);
  const std::uint32_t restarts = max_archives + 10;
  for (std::uint32_t i = 1; i <= restarts; ++i)
    Recording(1, midnight.next(10 + 3 * i), i + 1).sample_into(collection, i == restarts ? 1 : 2);
  const Collection untrimmed = collection;
  collection.trim(midnight.next(10 + 3 * restarts));
  EXPECT_EQ(collection.archives().size(), max_archives);
  EXPECT_NE(collection.find(long_run.run()), nullptr);
  EXPECT_EQ(collection.archives().rbegin()->first, untrimmed.archives().rbegin()->first);
  EXPECT_TRUE(untrimmed.missing(collection.summary(), 1).empty());
}

}  // namespace
}  // namespace warren::history
