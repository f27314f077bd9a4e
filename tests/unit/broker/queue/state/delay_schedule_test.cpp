#include "broker/queue/state/delay_schedule.h"

#include <optional>
#include <vector>

#include "tests/unit/broker/queue/machine_parts.h"

namespace warren::queue {
namespace {

class DelayScheduleTest : public MachinePartsTest {
 protected:
  void delay(QueueRecord& queue, std::uint64_t entry, std::uint64_t due) {
    state.bodies.add_message(message_in(entry), 1);
    state.schedule.delay(queue, {Stamp(due), message_in(entry), 10});
  }
  // At time 1000, with a timeout of 500 ms.
  void prepare(std::uint64_t entry, bool asks) {
    Enqueue command;
    command.message = message_in(entry);
    command.stamp = Stamp(1000);
    command.preparation = {key, 500, PrepareStep::prepare, asks};
    state.bodies.add_message(command.message, 1);
    state.schedule.prepare(record, command, 10);
  }

  const DuplicateKey key{1, 2};
  QueueRecord& record = add_queue(QueueId(1));
};

TEST_F(DelayScheduleTest, MessagesBecomeReadyInOrderOfTheirDueTimes) {
  delay(record, 1, 300);
  delay(record, 2, 100);
  delay(record, 3, 301);
  state.schedule.release_due(Stamp(99), effects);
  EXPECT_TRUE(record.messages.empty());
  state.schedule.release_due(Stamp(300), effects);
  EXPECT_EQ(ready_entries(record), (std::vector<std::uint64_t>{2, 1}));
  EXPECT_EQ(state.schedule.next_due(), Stamp(301));
  EXPECT_TRUE(state.queues.changed().contains(record.id));
}

TEST_F(DelayScheduleTest, OneEntryReleasesABoundedNumberAndTheRestStaysDue) {
  for (std::uint64_t entry = 1; entry <= 8200; ++entry)
    delay(record, entry, 100);
  state.schedule.release_due(Stamp(100), effects);
  EXPECT_EQ(record.messages.size(), 8192u);
  EXPECT_EQ(state.schedule.next_due(), Stamp(100));
}

TEST_F(DelayScheduleTest, ThePublisherOfAnOverduePreparedMessageIsAsked) {
  prepare(7, true);
  state.schedule.release_due(Stamp(1500), effects);
  EXPECT_EQ(state.dead_letters.size(), 1u);
  EXPECT_EQ(state.bodies.live_entries().references(EntryIndex(7)), 2u);
  EXPECT_EQ(state.schedule.next_due(), Stamp(1500 + question_interval_ms));
}

TEST_F(DelayScheduleTest, APreparedMessageThatTimesOutIsReported) {
  prepare(7, false);
  state.schedule.release_due(*state.schedule.next_due(), effects);
  EXPECT_EQ(effects.undecided, std::vector{record.id});
}

TEST_F(DelayScheduleTest, TakingAPreparedMessageEndsItsTimeout) {
  prepare(7, true);
  EXPECT_TRUE(state.schedule.take_prepared(record, key));
  EXPECT_FALSE(state.schedule.next_due());
}

TEST_F(DelayScheduleTest, DroppingAllReleasesDelayedAndPreparedMessages) {
  delay(record, 6, 100);
  prepare(7, false);
  state.schedule.drop_all(record, Removal::purged, effects);
  EXPECT_EQ(effects.dead_entries, (std::vector{EntryIndex(6), EntryIndex(7)}));
  EXPECT_FALSE(state.schedule.next_due());
}

}  // namespace
}  // namespace warren::queue
