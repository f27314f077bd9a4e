// Streams from level 3 on: the tail of a compacted one, and retention without publishes.
#include "broker/queue/stream/stream_tail.h"

#include <random>

#include "broker/queue/stream/stream_cursor.h"
#include "tests/unit/broker/queue/fixture.h"

namespace warren::queue {
namespace {

using Offsets = std::vector<std::uint64_t>;
constexpr std::uint64_t lag = StreamTail::max_lag_ms;

// Each command also goes to a twin that is restored from its snapshot before every step.
class TimedStream : public testing::Test {
 protected:
  ~TimedStream() override { check(); }

  void apply(const auto& command) {
    twin = std::make_unique<Machine>(copy_by_snapshot(*twin));
    for (Machine* one : {&machine, twin.get()}) {
      one->set_time(now);
      one->release_due(now, effects);
      command(*one);
    }
  }
  void check() const {
    EXPECT_EQ(broken_invariant(machine), "");
    EXPECT_EQ(broken_invariant(*twin), "");
    EXPECT_EQ(snapshot_of(machine), snapshot_of(*twin));
  }
  void enable() {
    apply([](Machine& one) { one.enable_stream_timers(); });
  }
  void create(Retention retention) {
    apply([&](Machine& one) { one.create(orders, {.stream = retention}, effects); });
  }
  void create_compacted(std::optional<std::uint64_t> max_age_ms = {}) {
    enable();
    create({{}, max_age_ms, {}, "key"});
  }
  void put(std::uint64_t key = 1, std::uint32_t size = 10, std::uint64_t delay_ms = 0) {
    Enqueue command{{EntryIndex(++entry), Slot(0)}, size, 0, now, std::span(&orders, 1)};
    const OneKey headers({key, key});
    command.headers = &headers;
    command.delay_ms = delay_ms;
    apply([&](Machine& one) { one.enqueue(command, effects); });
  }
  // As a leader does: an entry whenever something is due.
  void wait(std::uint64_t ms) {
    const Stamp end = now.next(ms);
    for (auto due = machine.next_due(); due && *due <= end; due = machine.next_due()) {
      now = std::max(now, *due);
      ASSERT_LT(++idle_entries, 10'000u);
      apply([](Machine&) {});
    }
    now = end;
  }
  const QueueRecord& record() const { return *machine.find(orders); }
  StreamCursor new_consumer() const {
    StreamCursor cursor;
    cursor.follow_from(record().messages.next(LevelNumber()));
    return cursor;
  }
  Offsets read(StreamCursor& cursor, std::size_t most = SIZE_MAX) const {
    Offsets seen;
    while (seen.size() < most) {
      const Message* message = cursor.peek(record());
      if (message == nullptr) break;
      EXPECT_TRUE(machine.names_entry(message->id.entry));
      seen.push_back(message->ordinal.value);
      cursor.take();
    }
    return seen;
  }
  Offsets kept() const {
    StreamCursor cursor = new_consumer();
    return read(cursor);
  }

  Machine machine;
  std::unique_ptr<Machine> twin = std::make_unique<Machine>();
  Effects effects;
  std::uint64_t entry = 0, idle_entries = 0;
  Stamp now{1'000'000};
};

TEST_F(TimedStream, AConsumerSeesEveryUpdateSinceItBeganAndTheCompactedPast) {
  create_compacted();
  for (const std::uint64_t key : {1, 1, 2})
    put(key);
  StreamCursor consumer = new_consumer();
  for (int i = 0; i < 3; ++i)
    put(3);
  wait(lag - 1);
  EXPECT_EQ(read(consumer), (Offsets{1, 2, 3, 4, 5}));
  EXPECT_EQ(kept(), (Offsets{1, 2, 5}));
}

TEST_F(TimedStream, AConsumerBeyondTheLagGetsTheNewestOfEachKey) {
  create_compacted();
  StreamCursor consumer = new_consumer();
  for (const std::uint64_t key : {1, 1, 2, 1})
    put(key);
  ASSERT_EQ(read(consumer, 1), Offsets{0});
  wait(lag);
  EXPECT_EQ(read(consumer), (Offsets{2, 3}));
  EXPECT_EQ(machine.live_entries().size(), 2u);
  EXPECT_FALSE(machine.next_due());
}

TEST_F(TimedStream, TheTailIsBoundedInBytes) {
  create_compacted();
  StreamCursor consumer = new_consumer();
  for (int i = 0; i < 6; ++i)
    put(1, StreamTail::max_lag_bytes / 4);
  EXPECT_EQ(read(consumer), (Offsets{2, 3, 4, 5}));
  EXPECT_EQ(machine.live_entries().size(), 4u);
}

TEST_F(TimedStream, TheTailKeepsNothingBeyondTheMaximumAge) {
  create_compacted(5000);
  put();
  put();
  wait(5000);
  EXPECT_EQ(machine.live_entries().size(), 1u);
}

TEST_F(TimedStream, DeletingTheStreamReleasesItsTail) {
  create_compacted();
  put();
  put();
  apply([&](Machine& one) { one.remove(orders, CatalogIndex(9), effects); });
  EXPECT_EQ(machine.live_entries().size(), 0u);
  EXPECT_FALSE(machine.next_due());
}

TEST_F(TimedStream, BelowLevelThreeNothingIsKeptOrDue) {
  create({{}, 5000, {}, "key"});
  for (const std::uint64_t key : {1, 1, 2})
    put(key);
  EXPECT_EQ(machine.live_entries().size(), 2u);
  EXPECT_FALSE(machine.next_due());
  EXPECT_EQ(machine.encoded_group()[0], 4);
}

TEST_F(TimedStream, FromLevelSixALoweredSizeLimitAppliesWithoutAPublish) {
  const auto limit_to = [&](std::uint64_t bytes) {
    apply([&](Machine& one) { one.configure(orders, {.stream = Retention{bytes}}, effects); });
    wait(2000);
    check();
    EXPECT_FALSE(machine.next_due());
    return record().messages.size();
  };
  enable();
  create({});
  for (int i = 0; i < 5; ++i)
    put();
  EXPECT_EQ(limit_to(35), 5u);
  apply([](Machine& one) { one.apply(LedgerFacts{{{orders, VhostKey(1)}}, {}}); });
  wait(2000);
  EXPECT_EQ(record().messages.size(), 3u);
  EXPECT_EQ(limit_to(0), 1u);
}

TEST_F(TimedStream, AnIdleStreamDropsAllButItsNewestMessageByAge) {
  enable();
  create({{}, 5000});
  put();
  wait(3000);
  put();
  put();
  wait(2000);
  EXPECT_EQ(kept(), (Offsets{0, 1, 2}));
  wait(2000);
  EXPECT_EQ(kept(), (Offsets{1, 2}));
  wait(1'000'000);
  EXPECT_EQ(kept(), Offsets{2});
  EXPECT_EQ(idle_entries, 2u);
}

TEST_F(TimedStream, AnOldBacklogGoesInStepsOnceTheLevelRises) {
  create({{}, 5000});
  for (std::uint32_t slot = 0; slot < 10'000; ++slot)
    for (Machine* one : {&machine, twin.get()})
      one->enqueue({{EntryIndex(1), Slot(slot)}, 10, 0, now, std::span(&orders, 1)}, effects);
  wait(60'000);
  ASSERT_EQ(record().messages.size(), 10'000u);
  enable();
  wait(0);
  EXPECT_EQ(kept(), Offsets{9999});
  EXPECT_EQ(idle_entries, 3u);
}

TEST_F(TimedStream, AnAgeSetByAPolicyAppliesToAnIdleStream) {
  enable();
  create({});
  put();
  put();
  wait(60'000);
  apply([&](Machine& one) { one.configure(orders, {.stream = Retention{{}, 5000}}, effects); });
  wait(0);
  EXPECT_EQ(kept(), Offsets{1});
}

TEST_F(TimedStream, AConsumerWithinTheLagMissesNothingWhateverIsPublished) {
  std::mt19937_64 random(3);
  enable();
  create({100, 100'000, {}, "key"});
  StreamCursor consumer = new_consumer();
  Offsets seen;
  for (int step = 0; step < 600; ++step) {
    put(random() % 6, static_cast<std::uint32_t>(random() % 3 * 20), random() % 4 == 0 ? 700 : 0);
    wait(random() % 2000);
    for (const std::uint64_t offset : read(consumer, step % 20 == 0 ? SIZE_MAX : random() % 2))
      seen.push_back(offset);
    if (step % 50 == 0) check();
  }
  ASSERT_GT(seen.size(), 550u);
  EXPECT_EQ(seen.back(), seen.size() - 1);
}

}  // namespace
}  // namespace warren::queue
