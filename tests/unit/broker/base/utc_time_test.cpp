#include "broker/base/utc_time.h"

#include <gtest/gtest.h>

namespace warren {
namespace {

TEST(UtcTime, IsReadAsItIsPrinted) {
  EXPECT_EQ(utc_time_text(1'700'000'000'007), "2023-11-14T22:13:20.007Z");
  EXPECT_EQ(parse_utc_time("2023-11-14T22:13:20.007Z"), 1'700'000'000'007);
  EXPECT_EQ(parse_utc_time("2023-11-14T22:13:20Z"), 1'700'000'000'000);
}

TEST(UtcTime, AcceptsOffsetsAndTheFormOfTheLog) {
  for (const char* text : {"2023-11-14 22:13:20.123999+00:00", "2023-11-15T00:13:20.123+02:00",
                           "2023-11-14T18:43:20.12345678901234567890123-03:30"})
    EXPECT_EQ(parse_utc_time(text), 1'700'000'000'123) << text;
  EXPECT_EQ(parse_utc_time("2023-11-14T22:13:20.5Z"), 1'700'000'000'500);
  EXPECT_EQ(parse_utc_time("2023-11-14 23:13:20+01:00"), 1'700'000'000'000);
}

TEST(UtcTime, RefusesWhatCouldBeMisread) {
  for (const char* text :
       {"", "Z", "2h", "2030-02-30T00:00:00Z", "2030-01-31T12:00:00", "2030-01-31 12:00:00.123",
        "2030-01-31T12:00:00.Z", "2030-01-31T12:00:00.-01Z", "2030-01-31T12:00:00Z ",
        "1969-12-31T23:59:59Z", "1970-01-01T00:59:59+01:00", "2030-01-31_12:00:00Z"})
    EXPECT_FALSE(parse_utc_time(text)) << text;
}

TEST(UtcTime, RefusesAMalformedOffset) {
  for (const std::string zone :
       {"+1:00", "+01", "+0100", "+24:00", "+01:60", "+-1:00", "+01:0x", " 01:00", "Z+01:00"})
    EXPECT_FALSE(parse_utc_time("2030-01-31T12:00:00" + zone)) << zone;
}

}  // namespace
}  // namespace warren
