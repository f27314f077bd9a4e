#include "broker/inspect/log/log_state.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/inspect/problems.h"
#include "broker/inspect/row_codec.h"

namespace warren::inspect {
namespace {

LogState stream_with_offsets(std::uint64_t first, std::uint64_t end) {
  return {.first = first, .end = end, .vhost = "/", .queue = "events", .behind_at = 10'000};
}

LogReader subscription_at(std::uint64_t next, const std::string& name = "") {
  return {.channel = "a -> b",
          .tag = "stream.subid-0",
          .connection = "a -> b",
          .offset_name = name,
          .position = {next}};
}

LogReader channel_consumer_at(std::uint64_t next, const std::string& tag) {
  return {.channel = "a -> b (1)",
          .tag = tag,
          .connection = "a -> b",
          .offset_name = tag,
          .position = {next}};
}

TEST(LogState, TheCommittedEndFollowsTheRowsOnlyIfItDiffers) {
  std::vector states(2, stream_with_offsets(100, 150));
  ByteWriter rows_alone;
  row_codec::put(rows_alone, states, Form::full);
  EXPECT_EQ(encode_rows(states, Form::full), rows_alone.str());
  states[1].extension = {140, 145};
  const auto decoded = decode_rows<LogState>(encode_rows(states, Form::full), Form::full);
  EXPECT_EQ(decoded.at(0).lag_from(139), 11u);
  EXPECT_EQ(decoded.at(1).lag_from(139), 1u);
  EXPECT_EQ(decoded.at(1).lag_from(141), 0u);
  EXPECT_EQ(decoded.at(1).committed().stable, 145u);
}

TEST(LogState, LagCountsOnlyTheRecordsThatTheStreamHas) {
  const LogState state = stream_with_offsets(100, 150);
  EXPECT_EQ(state.lag_from(0), 50u);
  EXPECT_EQ(state.lag_from(149), 1u);
  EXPECT_EQ(state.lag_from(150), 0u);
  EXPECT_EQ(state.lag_from(LogOffset{"", false, UINT64_MAX}.next()), 0u);
}

TEST(LogState, AWaitingConsumerHasNoLagAndAStartingOneAnUnknownLag) {
  const LogState state = stream_with_offsets(0, 12'000);
  EXPECT_TRUE(state.lag_of({2000}).is_behind);
  EXPECT_EQ(state.lag_of({2000}).offset, 1999u);
  EXPECT_FALSE(state.lag_of({2001}).is_behind);
  EXPECT_EQ(state.lag_of({0, false}).records, 0u);
  EXPECT_EQ(state.lag_of({}).records, std::nullopt);
}

TEST(LogState, AnOffsetCountsUnlessAConsumerOfItsKindAndNameIsConnected) {
  LogState state = stream_with_offsets(0, 12'000);
  state.offsets = {{"billing", false, 0}, {"billing", true, 0}, {"", true, 0}};
  EXPECT_EQ(state.worst_lag().value_or(LogLag()).behind, 3u);

  state.readers = {subscription_at(12'000, "billing"), subscription_at(12'000)};
  EXPECT_THAT(state.connected_offsets(), testing::ElementsAre(true, false, false));
  state.readers.push_back(channel_consumer_at(12'000, "billing"));
  EXPECT_FALSE(state.worst_lag());
}

TEST(LogState, TheFindingNamesTheConsumerThatIsFurthestBehind) {
  LogState state = stream_with_offsets(0, 12'000);
  state.readers = {subscription_at(1000), subscription_at(11'000)};
  state.offsets = {{"billing", false, 499}};
  Survey survey;
  survey.lags.assign(12, state.worst_lag().value_or(LogLag()));
  const std::vector<Problem> problems = find_problems({.survey = survey});
  ASSERT_EQ(problems.size(), 11u);
  EXPECT_EQ(problems[0].summary,
            "Consumer 'billing' is 11500 records behind in stream 'events' in vhost '/', and is "
            "not connected. In all, 2 of its consumers are behind.");
  EXPECT_THAT(problems[0].action, testing::HasSubstr("delete_offset"));
  EXPECT_EQ(problems[10].summary, "Consumers are behind in 2 more streams.");
}

TEST(LogState, WithoutAThresholdNobodyIsBehind) {
  LogState state = stream_with_offsets(0, 12'000);
  state.behind_at = 0;
  state.readers = {subscription_at(0)};
  const LogLag lag = state.worst_lag().value_or(LogLag());
  EXPECT_EQ(lag.records, 12'000u);
  EXPECT_EQ(lag.behind, 0u);
}

TEST(LogState, ItTravelsBetweenNodes) {
  LogState state = stream_with_offsets(5, 9);
  state.groups = {{"billing", 2, {{"node", "a -> b", 255, true}}}};
  state.extension = {7, 8};
  const auto rows =
      decode_rows<LogState>(encode_rows(std::vector{state}, Form::sized), Form::sized);
  ASSERT_EQ(rows.size(), 1u);
  EXPECT_EQ(rows[0].committed().stable, 8u);
  EXPECT_EQ(rows[0].groups.at(0).partition, 2u);
  EXPECT_EQ(rows[0].groups.at(0).members.at(0).subscription, 255);
}

}  // namespace
}  // namespace warren::inspect
