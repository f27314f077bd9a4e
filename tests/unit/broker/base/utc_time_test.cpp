#include "broker/base/utc_time.h"

#include <gtest/gtest.h>

namespace warren {
namespace {

TEST(UtcTime, IsReadAsItIsPrinted) {
  EXPECT_EQ(utc_time_text(1'700'000'000'007), "2023-11-14T22:13:20.007Z");
  EXPECT_EQ(parse_utc_time("2023-11-14T22:13:20.007Z"), 1'700'000'000'007);
  EXPECT_EQ(parse_utc_time("2023-11-14T22:13:20Z"), 1'700'000'000'000);
}

TEST(UtcTime, RefusesWhatCouldBeMisread) {
  for (const char* text :
       {"", "Z", "2h", "2030-02-30T00:00:00Z", "2030-01-31T12:00:00", "2030-01-31T12:00:00+01:00",
        "2030-01-31T12:00:00.5Z", "2030-01-31T12:00:00.1234Z", "2030-01-31T12:00:00.-01Z",
        "2030-01-31T12:00:00Z ", "1969-12-31T23:59:59Z"})
    EXPECT_FALSE(parse_utc_time(text)) << text;
}

}  // namespace
}  // namespace warren
