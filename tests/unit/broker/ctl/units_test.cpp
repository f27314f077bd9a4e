#include "broker/ctl/units.h"

#include <gtest/gtest.h>

#include <boost/json/object.hpp>
#include <cstdint>

#include "broker/base/utc_time.h"

namespace warren::ctl {
namespace {

TEST(Units, ATopicsDurationsAndSizesBecomeNumbers) {
  EXPECT_EQ(plain_topic_setting("retention.ms", "7d"), "604800000");
  EXPECT_EQ(plain_topic_setting("segment.ms", "1h30m"), "5400000");
  EXPECT_EQ(plain_topic_setting("retention.bytes", "1GiB"), "1073741824");
  EXPECT_EQ(plain_topic_setting("max.message.bytes", "2MB"), "2000000");
}

TEST(Units, OtherSettingsStayAsTheyAre) {
  EXPECT_EQ(plain_topic_setting("retention.ms", "-1"), "-1");
  EXPECT_EQ(plain_topic_setting("retention.ms", ""), "");
  EXPECT_EQ(plain_topic_setting("cleanup.policy", "compact"), "compact");
}

TEST(Units, AWrongOrAmbiguousUnitIsRefused) {
  for (const char* value : {"1GiB", "1M", "-7d", "soon", "99999999999999999w"})
    EXPECT_FALSE(plain_topic_setting("retention.ms", value)) << value;
  const auto size = plain_topic_setting("retention.bytes", "7d");
  ASSERT_FALSE(size);
  EXPECT_TRUE(size.error().starts_with("retention.bytes: '7d' is not a size")) << size.error();
}

TEST(Units, OnlyLimitsOfBytesTakeSizes) {
  using boost::json::object;
  const object given{
      {"max-stored-bytes", "1KiB"}, {"max-publish-byte-rate", "1kB"}, {"max-queues", "1kB"}};
  const object plain{
      {"max-stored-bytes", 1024}, {"max-publish-byte-rate", 1000}, {"max-queues", "1kB"}};
  EXPECT_EQ(plain_limits(given), plain);
}

TEST(Units, ADurationIsPrintedAsItCanBeTyped) {
  for (const char* text : {"7d", "36h", "90m", "1s", "1500ms", "0ms"})
    EXPECT_EQ(duration_text(duration_ms_of(text).value()), text);
}

TEST(Units, AMomentIsAnAgeOrATimeInUtc) {
  constexpr std::int64_t now_ms = 10'000'000;
  EXPECT_EQ(moment_ms_of("2h", now_ms), 2'800'000);
  EXPECT_EQ(moment_ms_of("7d", now_ms), 0);
  EXPECT_EQ(moment_ms_of("2023-11-14T22:13:20Z", now_ms), 1'700'000'000'000);
  EXPECT_EQ(moment_ms_of("2023-11-14 23:13:20.5+01:00", now_ms), 1'700'000'000'500);
  EXPECT_EQ(moment_ms_of(utc_time_text(1'700'000'000'007), now_ms), 1'700'000'000'007);
  for (const char* text : {"", "5", "1M", "2030-02-30T00:00:00Z", "2030-01-31T12:00:00",
                           "2030-01-31T12:00:00.Z", "1969-12-31T23:59:59Z"})
    EXPECT_FALSE(moment_ms_of(text, now_ms)) << text;
}

}  // namespace
}  // namespace warren::ctl
