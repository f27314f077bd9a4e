#include "broker/protocols/kafka/monitoring/reset_target.h"

#include <gtest/gtest.h>

namespace warren::kafka {
namespace {

TEST(KafkaResetTarget, IsAnEndAnOffsetAnAgeOrATime) {
  using Kind = ResetTarget::Kind;
  EXPECT_EQ(parse_reset_target("earliest", 0), (ResetTarget{Kind::offset, 0}));
  EXPECT_EQ(parse_reset_target("latest", 0), (ResetTarget{Kind::offset, UINT64_MAX}));
  EXPECT_EQ(parse_reset_target("42", 0), (ResetTarget{Kind::offset, 42}));
  EXPECT_EQ(parse_reset_target("2m", 500'000), (ResetTarget{Kind::time, 380'000}));
  EXPECT_EQ(parse_reset_target("1D", 500'000), (ResetTarget{Kind::time, 0}));
  EXPECT_EQ(parse_reset_target("2023-11-14T22:13:20Z", 0),
            (ResetTarget{Kind::time, 1'700'000'000'000}));
  EXPECT_EQ(parse_reset_target("2023-11-14T22:13:20.025Z", 0),
            (ResetTarget{Kind::time, 1'700'000'000'025}));
}

TEST(KafkaResetTarget, RefusesEverythingElse) {
  for (const char* text :
       {"", "first", "-1", "1.5", "99999999999999999999", "2023-11-14", "2023-11-14T22:13:20",
        "2023-02-30T00:00:00Z", "2023-11-14T24:00:00Z", "1969-12-31T23:59:59Z"})
    EXPECT_EQ(parse_reset_target(text, 0), std::nullopt) << text;
}

}  // namespace
}  // namespace warren::kafka
