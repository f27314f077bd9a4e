// What readers of streams keep from the streams' retention, and for how long.
#include "broker/queue/stream/stream_holds.h"

#include "tests/unit/broker/queue/fixture.h"

namespace warren::queue {
namespace {

class Holds : public testing::Test {
 protected:
  static constexpr QueueId stream{7};
  static constexpr UploadKey name{session_a, UploadId(1)}, other{session_b, UploadId(1)};

  Holds() {
    Settings settings;
    settings.stream = Retention{.max_messages = 5};
    machine.create(stream, settings, effects);
    for (int i = 0; i < 8; ++i)
      publish();
  }
  ~Holds() override { EXPECT_EQ(broken_invariant(machine), ""); }

  MessageId publish(std::uint32_t size = 100, UploadKey upload = {}, std::uint64_t octets = 0) {
    const MessageId id{EntryIndex(++entry), Slot(0)};
    machine.set_time(now);
    machine.enqueue({id, size, 0, now, std::span(&stream, 1), upload, octets}, effects);
    return id;
  }
  std::uint64_t first() const {
    return machine.find(stream)->messages.top().messages.first()->ordinal.value;
  }
  std::uint64_t size() const { return machine.find(stream)->messages.size(); }

  Machine machine;
  Effects effects;
  Stamp now{1'000'000};
  std::uint64_t entry = 10;
};

TEST_F(Holds, WhatIsToBeReadStaysUntilItsReaderIsDone) {
  EXPECT_EQ(machine.hold(name, stream, {}), (Outcome{OutcomeCode::ok, 8}));
  for (int i = 0; i < 20; ++i)
    publish();
  EXPECT_EQ(first(), 3u);
  machine.drop_upload(name, effects);
  EXPECT_EQ(first(), 23u) << "at once, though nothing comes";
}

TEST_F(Holds, OneThatBeginsWhileAnotherReadsHoldsTheLastAsOfThen) {
  machine.hold(name, stream, {});
  for (int i = 0; i < 20; ++i)
    publish();
  EXPECT_EQ(machine.hold(other, stream, {}), (Outcome{OutcomeCode::ok, 28}));
  machine.drop_upload(name, effects);
  publish();
  EXPECT_EQ(first(), 23u);
  machine.drop_upload(other, effects);
  EXPECT_EQ(size(), 5u);
}

TEST_F(Holds, EndWithTheirSession) {
  machine.hold(name, stream, {});
  machine.hold(other, stream, {});
  publish();
  machine.end_session(session_a, effects);
  EXPECT_EQ(first(), 3u);
  machine.end_session(session_b, effects);
  EXPECT_EQ(first(), 4u);
}

TEST_F(Holds, EndAfterSomeTimeWithWhatComesNext) {
  machine.hold(name, stream, {});
  now = now.next(StreamHolds::longest_ms - 1);
  publish();
  EXPECT_EQ(first(), 3u);
  now = now.next();
  publish();
  EXPECT_EQ(first(), 5u);
}

TEST_F(Holds, GiveWayWhenTheStreamHasGrownTooMuch) {
  machine.hold(name, stream, {});
  publish(StreamHolds::most_octets);
  EXPECT_EQ(first(), 3u);
  publish(300);
  EXPECT_EQ(first(), 5u) << "as much as must be";
}

TEST_F(Holds, ALargeBodyOutlivesItsMessage) {
  const UploadKey upload{session_b, UploadId(9)};
  machine.add_part(upload, {{EntryIndex(++entry), Slot(0)}, 1000}, effects);
  const EntryIndex part(entry);
  const MessageId large = publish(5, upload, 1000);
  EXPECT_EQ(machine.hold(name, stream, large).code, OutcomeCode::ok);
  EXPECT_EQ(machine.hold(other, stream, large).code, OutcomeCode::ok);
  for (int i = 0; i < 6; ++i)
    publish();
  EXPECT_EQ(size(), 5u) << "nothing else is held";
  EXPECT_FALSE(machine.names_entry(large.entry));
  EXPECT_TRUE(machine.names_entry(part));
  EXPECT_EQ(machine.hold({session_c, UploadId(1)}, stream, large).code, OutcomeCode::rejected);
  Machine copy = copy_by_snapshot(machine);
  EXPECT_TRUE(copy.names_entry(part));
  machine.drop_upload(name, effects);
  EXPECT_TRUE(machine.names_entry(part));
  machine.end_session(session_b, effects);
  EXPECT_FALSE(machine.names_entry(part));
}

TEST_F(Holds, OfWhatIsNoStreamOrIsGoneSaySo) {
  machine.create(orders, Settings{}, effects);
  for (QueueId queue : {orders, QueueId(999)})
    EXPECT_EQ(machine.hold(name, queue, {}).code, OutcomeCode::queue_gone);
}

TEST_F(Holds, AreInSnapshotsOfAVersionOfTheirOwn) {
  EXPECT_EQ(machine.encoded_group()[0], 4);
  machine.hold(name, stream, {});
  const std::string octets = machine.encoded_group();
  EXPECT_EQ(octets[0], 5);
  for (std::size_t cut = 0; cut < octets.size(); ++cut)
    EXPECT_FALSE(Machine().restore_group(octets.substr(0, cut)));
  Machine copy = copy_by_snapshot(machine);
  EXPECT_EQ(snapshot_of(copy), snapshot_of(machine));
  std::swap(copy, machine);
  publish();
  EXPECT_EQ(first(), 3u);
  machine.drop_upload(name, effects);
  EXPECT_EQ(machine.encoded_group()[0], 4);
}

}  // namespace
}  // namespace warren::queue
