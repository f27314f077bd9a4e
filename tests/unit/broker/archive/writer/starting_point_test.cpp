#include "broker/archive/writer/starting_point.h"

#include <gmock/gmock.h>

#include <memory>
#include <vector>

#include "tests/support/manual_reactor.h"
#include "tests/unit/broker/archive/archive_fixture.h"

namespace warren::archive {
namespace {

class ArchiveStartingPoint : public testing::Test {
 protected:
  // The record's only witness has that disk.
  void add_record(std::uint64_t term, std::uint64_t counter, std::uint64_t disk) {
    proto::ArchiveRecord record;
    record.add_witnesses()->set_disk(disk);
    objects->add(RecordName{term << counter_bits | counter, 0, disk}.in(timeline.name()),
                 Payload(record.SerializeAsString()));
  }
  std::vector<std::uint64_t> disks_to_check() {
    load_start(bucket, timeline, {}, [this](const auto& loaded) { start = loaded.value(); });
    reactor.run();
    std::vector<std::uint64_t> disks;
    disks.reserve(start.witnesses.size());
    for (const Witnesses& witnesses : start.witnesses)
      disks.push_back(witnesses.Get(0).disk());
    return disks;
  }

  test::ManualReactor reactor;
  const std::shared_ptr<MapBucket> objects = std::make_shared<MapBucket>();
  BucketClient bucket{reactor, objects};
  const Timeline timeline{1, 0, 7};
  StartingPoint start;
};

TEST_F(ArchiveStartingPoint, AnAnnouncementHidesNeitherAnotherOneNorTheRecordBeforeThem) {
  add_record(2, 0, 1);
  add_record(2, 5, 2);
  add_record(2, 9, 3);
  EXPECT_THAT(disks_to_check(), testing::ElementsAre(3));
  add_record(3, 0, 4);
  add_record(3, 0, 5);
  add_record(4, 0, 6);
  EXPECT_THAT(disks_to_check(), testing::ElementsAre(6, 4, 5, 3));
  EXPECT_EQ(start.number, Number{4} << counter_bits);
  EXPECT_EQ(start.record.witnesses(0).disk(), 6u);
}

TEST_F(ArchiveStartingPoint, OnlyTheNewestAnnouncementsAreRead) {
  add_record(1, 5, 1);
  for (std::uint64_t term = 2; term <= 20; ++term)
    add_record(term, 0, term);
  EXPECT_THAT(disks_to_check(), testing::ElementsAre(20, 19, 18, 17, 16, 15, 14, 13, 1));
}

}  // namespace
}  // namespace warren::archive
