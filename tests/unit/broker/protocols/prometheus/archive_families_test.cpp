#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "broker/protocols/prometheus/families.h"

namespace warren::prometheus {
namespace {

std::string archive_page(const Readings& readings) {
  Page page({View::aggregated});
  add_archive_families(page, readings);
  std::string out;
  page.write(out, 1 << 20);
  return out;
}

TEST(ArchiveFamilies, ExistOnlyWithAnArchive) {
  Readings readings;
  EXPECT_EQ(archive_page(readings), "");
  readings.archive_status.state = archive::Status::State::starting;
  EXPECT_THAT(archive_page(readings), testing::HasSubstr("\nwarren_archive_failing 0\n"));
  EXPECT_THAT(archive_page(readings), testing::Not(testing::HasSubstr("newest_moment")));
}

TEST(ArchiveFamilies, ShowTheStatusAndThePausesInSeconds) {
  metrics::PauseMeter meter;
  meter.on_pause(Milliseconds(500));
  meter.on_pause(Milliseconds(250));
  Readings readings;
  readings.archive_pauses = meter.pauses();
  readings.archive_status = {.state = archive::Status::State::behind,
                             .newest_ms = 1'700'000'000'500,
                             .lag_ms = 6500,
                             .problem = "full",
                             .gaps = {{1000, 7000}, {10'000, 20'000}},
                             .written_bytes = 80,
                             .written_objects = 9};
  const std::string page = archive_page(readings);
  for (const std::string sample :
       {"state{state=\"behind\"} 1", "state{state=\"current\"} 0", "lag_seconds 6.5", "failing 1",
        "newest_moment_timestamp_seconds 1700000000.5", "gaps 2", "last_gap_timestamp_seconds 20",
        "written_bytes_total 80", "written_objects_total 9", "pause_duration_seconds_sum 0.75",
        "pause_duration_seconds_count 2", "pause_max_seconds 0.5"})
    EXPECT_THAT(page, testing::HasSubstr("\nwarren_archive_" + sample + "\n"));
}

}  // namespace
}  // namespace warren::prometheus
