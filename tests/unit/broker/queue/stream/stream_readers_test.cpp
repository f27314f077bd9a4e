#include "broker/queue/stream/stream_readers.h"

#include "tests/unit/broker/queue/fixture.h"

namespace warren::queue {
namespace {

// A stream of five messages, and a tracked consumer that was delivered all of them.
class StreamReadersTest : public testing::Test {
 protected:
  StreamReadersTest() {
    world.lead(1);
    world.attach(session_a);
    Settings settings;
    settings.stream = Retention();
    world.machine.create(orders, settings, world.effects);
    world.publish_many(orders, 5);
    world.dispatcher.add_consumer(session_a, tracked);
    const Poll out = world.run();
    EXPECT_EQ(out.handouts.size(), 5u);
    tracked.seniority = out.consumes.at(0).seniority;
  }
  const QueueRecord& record() const { return *world.machine.find(orders); }
  void cancel() { world.dispatcher.cancel_consumer(session_a, tracked.number, world.now); }

  World world;
  StreamReaders& readers = world.dispatcher.readers();
  Consumer tracked{.number = ConsumerNumber(1),
                   .queue = orders,
                   .tag = "tag",
                   .prefetch = 10,
                   .reading = StreamReading{.from = StreamPoint::first, .tracked = true}};
  const OffsetReset to_one{"tag", {.from = StreamPoint::offset, .at = 1}};
};

TEST_F(StreamReadersTest, AnAcknowledgedOffsetIsListedAtOnceAndCommittedLater) {
  readers.acknowledge(session_a, tracked.number, 3, Ordinal(3));
  EXPECT_EQ(readers.offsets(record()), (ReaderOffsets{{"tag", Ordinal(3)}}));
  world.pass(199);
  world.run();
  EXPECT_FALSE(record().stream->read_through("tag"));
  world.pass(1);
  world.run();
  EXPECT_EQ(record().stream->read_through("tag"), Ordinal(3));
}

TEST_F(StreamReadersTest, AnOffsetCannotBeResetWhileItsConsumerReads) {
  const auto refused = readers.reset(record(), to_one);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, ReplyCode::precondition_failed);
}

TEST_F(StreamReadersTest, ALateAcknowledgementDoesNotUndoAReset) {
  cancel();
  readers.acknowledge_late(tracked, Ordinal(4));
  EXPECT_EQ(readers.offsets(record()).at(0).next, Ordinal(4));
  ASSERT_TRUE(readers.reset(record(), to_one));
  readers.acknowledge_late(tracked, Ordinal(5));
  world.pass(200);
  world.run();
  EXPECT_EQ(record().stream->read_through("tag"), Ordinal(1));
}

TEST_F(StreamReadersTest, TheNextLeaderIgnoresAndCancelsConsumersFromBeforeAReset) {
  cancel();
  ASSERT_TRUE(readers.reset(record(), to_one, true));
  world.run();
  world.dispatcher.end_term();
  world.lead(2);
  readers.acknowledge_late(tracked, Ordinal(5));
  world.attach(
      session_a,
      {{.consumer = tracked, .queue = orders, .reading = StreamClaim{.read_through = Ordinal(5)}}});
  EXPECT_EQ(world.reply.cancelled, std::vector{tracked.number});
  EXPECT_EQ(readers.offsets(record()).at(0).next, Ordinal(1));
}

TEST_F(StreamReadersTest, ASnapshotKeepsWhenAnOffsetWasReset) {
  cancel();
  ASSERT_TRUE(readers.reset(record(), to_one, true));
  world.run();
  ByteWriter out;
  record().encode(out);
  ByteReader in(out.str());
  QueueRecord restored;
  ASSERT_TRUE(restored.decode(in));
  EXPECT_GT(restored.stream->reset_at("tag"), tracked.seniority);
  EXPECT_EQ(restored.stream->reset_at("tag"), record().stream->reset_at("tag"));
}

TEST_F(StreamReadersTest, DeliveriesAreNumberedUntilTheConsumerIsCancelled) {
  EXPECT_EQ(readers.number_delivery(session_a, tracked.number), 1u);
  EXPECT_EQ(readers.number_delivery(session_a, tracked.number), 2u);
  cancel();
  EXPECT_EQ(readers.number_delivery(session_a, tracked.number), 0u);
}

}  // namespace
}  // namespace warren::queue
