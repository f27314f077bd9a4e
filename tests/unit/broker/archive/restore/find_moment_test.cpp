#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/archive/restore/restore.h"
#include "tests/unit/broker/archive/archive_fixture.h"

namespace warren::archive {
namespace {

using testing::HasSubstr;

class FindMomentTest : public testing::Test {
 protected:
  FindMomentTest() { begin_timeline(); }

  void begin_timeline() {
    timeline = Timeline{++number, 0, 1}.name();
    bucket.add(std::string(claims_prefix) + timeline, {});
    previous_ms = 0;
  }
  std::string add_record(const std::vector<std::uint64_t>& times, bool follows_gap = false) {
    proto::ArchiveRecord record;
    record.add_groups();
    for (const std::uint64_t time : times) {
      proto::ArchivedMoment& moment = *record.add_moments();
      moment.set_time(time);
      moment.set_previous_time(std::exchange(previous_ms, time));
      moment.set_follows_gap(follows_gap);
      moment.add_positions(time);
    }
    const std::string name = RecordName{++number, times.empty() ? 0 : times.front()}.in(timeline);
    bucket.add(name, Payload(record.SerializeAsString()));
    return name;
  }
  std::string find(std::optional<std::uint64_t> until_ms) {
    const auto moment = find_moment(bucket, until_ms);
    return moment ? std::to_string(moment->time_ms) : moment.error().text;
  }

  MapBucket bucket;
  std::string timeline;
  Number number = 0;
  std::uint64_t previous_ms = 0;
};

TEST_F(FindMomentTest, ChoosesTheLastMomentThatIsNotLater) {
  EXPECT_THAT(find({}), HasSubstr("its first copy is not complete"));
  add_record({1000, 2000});
  add_record({3000});
  add_record({});
  EXPECT_EQ(find({}), "3000");
  EXPECT_EQ(find(2999), "2000");
  EXPECT_EQ(find(1000), "1000");
  EXPECT_THAT(find(999), HasSubstr("oldest moment is 1970-01-01T00:00:01.000Z"));
}

TEST_F(FindMomentTest, RefusesATimeInAGapButNotItsEnds) {
  add_record({1000});
  add_record({9000}, true);
  begin_timeline();
  add_record({20'000});
  EXPECT_THAT(find(5000), HasSubstr("between 1970-01-01T00:00:01.000Z and 1970-01-01T00:00:09"));
  EXPECT_THAT(find(9001), HasSubstr("is in a gap"));
  EXPECT_EQ(find(1000), "1000");
  EXPECT_EQ(find(9000), "9000");
}

TEST_F(FindMomentTest, NoticesAMissingRecord) {
  add_record({1000});
  bucket.objects.erase(add_record({2000}));
  add_record({3000});
  EXPECT_THAT(find(2500), HasSubstr("record of the moment 1970-01-01T00:00:02.000Z is missing"));
  EXPECT_EQ(find(1500), "1000");
}

}  // namespace
}  // namespace warren::archive
