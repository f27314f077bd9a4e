#include "broker/archive/writer/pruner.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>

#include "tests/support/manual_reactor.h"
#include "tests/unit/broker/archive/archive_fixture.h"

namespace warren::archive {
namespace {

// The first announcement's write fails but arrives later, and the predecessor's last record arrives
// in between. The coordinator then continues from the older state.
TEST(ArchivePruner, KeepsWhatATermNeedsWhicheverOfItsAnnouncementsItContinuedFrom) {
  const std::string timeline = Timeline{1, 0, 7}.name();
  const auto objects = std::make_shared<MapBucket>();
  const auto state_name = [&](Number number) {
    return DataName{.kind = DataName::Kind::state, .number = number}.in(timeline);
  };
  const auto add_record = [&](const RecordName& name, Number state) {
    proto::ArchiveRecord record;
    record.add_groups()->mutable_state()->set_number(state);
    objects->add(name.in(timeline), Payload(record.SerializeAsString()));
    objects->objects[state_name(state)] = "parts";
  };
  const Number earlier = Number{2} << counter_bits;
  const Number own = Number{3} << counter_bits;
  add_record({.number = earlier + 1, .first_ms = 1, .stamp = 1}, 4);
  add_record({.number = earlier + 2, .first_ms = 2, .stamp = 2}, 5);
  add_record({.number = earlier + 3, .first_ms = 3, .stamp = 3}, 6);
  add_record({.number = own, .stamp = 4}, 5);
  add_record({.number = own, .stamp = 5}, 6);
  add_record({.number = own + 1, .first_ms = 9, .stamp = 9}, 5);

  test::ManualReactor reactor;
  bool is_pruned = false;
  Pruner pruner(reactor, objects,
                {.timeline = timeline,
                 .before_ms = 8,
                 .before_stamp = 8,
                 .confirm_lead = [](const Done<void>& done) { done({}); },
                 .on_oldest = [](std::uint64_t) {},
                 .done = [&](const Result<void>& result) { is_pruned = result.has_value(); }});
  reactor.run();
  EXPECT_TRUE(is_pruned);
  EXPECT_FALSE(objects->objects.contains(state_name(4)));
  EXPECT_TRUE(objects->objects.contains(state_name(5)));
}

}  // namespace
}  // namespace warren::archive
