#include "broker/migration/kafka/record_copier.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace warren::migration {
namespace {

TEST(RecordCopier, RetentionCountsFromTheTimestampButLeavesADay) {
  constexpr std::uint64_t day = 86'400'000, now = 100 * day;
  const SourceSettings week{.retention_ms = 7 * day};
  EXPECT_EQ(arrival_of(now - day, week, now), now - day);
  EXPECT_EQ(arrival_of(day, {}, now), day);
  EXPECT_EQ(arrival_of(day, week, now), now - (6 * day));
  EXPECT_EQ(arrival_of(day, {.retention_ms = 1000}, now), now);
  EXPECT_EQ(arrival_of(now - (7 * day) + 1, week, now), now - (6 * day));
  EXPECT_EQ(arrival_of(0, week, now), now);
  EXPECT_EQ(arrival_of(now + day, week, now), now);
}

}  // namespace
}  // namespace warren::migration
