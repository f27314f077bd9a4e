#include "broker/protocols/kafka/monitoring/group_lag.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "broker/catalog/catalog.h"
#include "broker/protocols/kafka/monitoring/group_problems.h"

namespace warren::kafka {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

inspect::LogState partition_with_range(std::uint64_t stream, std::uint64_t first,
                                       std::uint64_t end) {
  return {.stream = QueueId(stream), .first = first, .end = end, .behind_at = 100};
}

GroupDescription group_in_two_topics() {
  return {.vhost = "/",
          .name = "billing",
          .offsets = {{"a", 0, QueueId(1), 10}, {"a", 1, QueueId(2), 20}, {"b", 0, QueueId(3), 5}}};
}

// The catalog has no topics, so only the partitions with an offset count.
std::vector<TopicLag> lags_of(const GroupDescription& group, StreamStates states) {
  return topic_lags(*catalog::Catalog().snapshot(), group, states);
}

TEST(KafkaGroupLag, AddsUpTheRecordsThatEachTopicStillHas) {
  const std::vector states{partition_with_range(1, 0, 70), partition_with_range(2, 50, 90),
                           partition_with_range(3, 0, 4)};
  const std::vector<TopicLag> lags = lags_of(group_in_two_topics(), states);
  EXPECT_THAT(lags, ElementsAre(TopicLag{"a", 100, true, true}, TopicLag{"b", 0, true, false}));
  EXPECT_EQ(total_lag(lags), 100u);
}

TEST(KafkaGroupLag, IsUnknownIfALeaderDidNotAnswerOrNothingWasCommitted) {
  const std::vector states{partition_with_range(1, 0, 500), partition_with_range(3, 0, 5)};
  const std::vector<TopicLag> lags = lags_of(group_in_two_topics(), states);
  EXPECT_THAT(lags, ElementsAre(TopicLag{"a", 490, false, true}, TopicLag{"b", 0, true, false}));
  EXPECT_EQ(total_lag(lags), std::nullopt);
  const GroupDescription uncommitted{.offsets = {{"a", 0, QueueId(1), -1}}};
  EXPECT_EQ(total_lag(lags_of(uncommitted, states)), std::nullopt);
}

TEST(KafkaGroupLag, AnIgnoredStreamHasLagButMakesNoGroupBehind) {
  std::vector states{partition_with_range(1, 0, 500), partition_with_range(2, 0, 30)};
  states[0].behind_at = 0;
  EXPECT_EQ(lags_of(group_in_two_topics(), states)[0], (TopicLag{"a", 500, true, false}));
}

TEST(KafkaGroupProblems, NameTheTenWorstGroupsAndCountTheRest) {
  std::vector<GroupSummary> summaries;
  summaries.reserve(12);
  std::vector<const GroupSummary*> groups;
  groups.reserve(12);
  for (std::uint64_t i = 0; i < 12; ++i)
    groups.push_back(&summaries.emplace_back(
        GroupSummary{{.vhost = "/", .name = "g" + std::to_string(i)},
                     {{"ignored", 9000, true, false}, {"t", 100 + i, i != 11, true}}}));
  const std::vector<inspect::Problem> problems = group_problems(groups, Milliseconds(1000));
  ASSERT_EQ(problems.size(), 11u);
  EXPECT_EQ(problems[0].summary,
            "Kafka group 'g11' is at least 111 records behind in topic 't' in vhost '/', and has "
            "no members.");
  EXPECT_THAT(problems[9].summary, HasSubstr("'g2' is 102 records"));
  EXPECT_THAT(problems[10].summary, HasSubstr("2 more"));
}

TEST(KafkaGroupProblems, ReportRebalancingFromItsLimitOn) {
  const GroupSummary summary{{.name = "g", .rebalancing_ms = 5000, .rebalances = 3}, {}};
  const std::vector groups{&summary};
  EXPECT_THAT(group_problems(groups, Milliseconds(5000)),
              ElementsAre(testing::Field(&inspect::Problem::kind, "group_rebalancing")));
  EXPECT_TRUE(group_problems(groups, Milliseconds(5001)).empty());
  EXPECT_TRUE(group_problems(groups, Milliseconds(0)).empty());
}

}  // namespace
}  // namespace warren::kafka
