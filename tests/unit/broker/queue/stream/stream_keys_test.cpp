#include "broker/queue/stream/stream_keys.h"

#include <map>
#include <random>

#include "tests/unit/broker/queue/fixture.h"

namespace warren::queue {
namespace {

constexpr std::uint64_t day = StreamKeys::deletion_kept_ms;

DuplicateKey stream_key(std::uint64_t number) {
  return {number, number};
}

Settings compacted(std::optional<std::uint64_t> max_octets = {},
                   std::optional<std::uint64_t> max_age_ms = {}) {
  Settings settings;
  settings.stream = Retention{max_octets, max_age_ms, {}, "key"};
  return settings;
}

// One stream, beside a machine that is restored again and again.
class CompactedStream : public testing::Test {
 protected:
  void make(const Settings& settings) {
    machine.create(orders, settings, effects);
    twin = std::make_unique<Machine>(copy_by_snapshot(machine));
  }
  ~CompactedStream() override {
    EXPECT_EQ(broken_invariant(machine), "");
    EXPECT_EQ(snapshot_of(machine), snapshot_of(*twin));
  }

  // None: without the header.
  void put(const DuplicateKey& of, std::uint32_t size = 10, std::uint64_t delay_ms = 0,
           const Preparation& preparation = {}) {
    Enqueue command{{EntryIndex(++entry), Slot(0)}, size, 0, now, std::span(&orders, 1)};
    const OneKey headers(of);
    command.headers = &headers;
    command.delay_ms = delay_ms;
    command.preparation = preparation;
    for (Machine* one : {&machine, twin.get()}) {
      one->set_time(now);
      one->release_due(now, effects);
      one->enqueue(command, effects);
    }
  }
  void restore() { twin = std::make_unique<Machine>(copy_by_snapshot(*twin)); }
  const QueueRecord& record() const { return *machine.find(orders); }
  std::vector<std::uint64_t> offsets() const {
    std::vector<std::uint64_t> all;
    record().messages.for_each([&](const Message& message) {
      all.push_back(message.ordinal.value);
      return true;
    });
    return all;
  }
  using Offsets = std::vector<std::uint64_t>;

  Machine machine;
  std::unique_ptr<Machine> twin;
  Effects effects;
  std::uint64_t entry = 0;
  Stamp now{1000};
};

TEST_F(CompactedStream, KeepsTheNewestOfEachKeyAndAllWithoutOne) {
  make(compacted());
  put(stream_key(1));
  put({});
  put(stream_key(2));
  put(stream_key(1));
  put({});
  EXPECT_EQ(offsets(), (Offsets{1, 2, 3, 4}));
  EXPECT_FALSE(machine.names_entry(EntryIndex(1)));
  EXPECT_TRUE(machine.names_entry(EntryIndex(2)));
}

TEST_F(CompactedStream, APreparedMessageTakesItsPlaceWhenItIsCommitted) {
  make(compacted());
  put(stream_key(1));
  const std::size_t before = record().keys->memory_octets();
  const auto decide = [](std::uint64_t id, PrepareStep step) {
    return Preparation{.id = {0, id}, .timeout_ms = 1000, .step = step};
  };
  put(stream_key(1), 10, 0, decide(1, PrepareStep::prepare));
  put(stream_key(1), 10, 0, decide(2, PrepareStep::prepare));
  EXPECT_EQ(offsets(), Offsets{0});
  restore();
  put({}, 0, 0, decide(1, PrepareStep::commit));
  EXPECT_EQ(offsets(), Offsets{1});
  put({}, 0, 0, decide(2, PrepareStep::roll_back));
  EXPECT_EQ(offsets(), Offsets{1});
  EXPECT_EQ(record().keys->memory_octets(), before) << "nothing is expected any more";
}

TEST_F(CompactedStream, WhatDeletesAKeyStaysForADay) {
  make(compacted());
  put(stream_key(1));
  put(stream_key(2), 0);
  put(stream_key(1), 0);
  EXPECT_EQ(offsets(), (Offsets{1, 2}));
  now = now.next(day - 1);
  put({});
  EXPECT_EQ(offsets(), (Offsets{1, 2, 3}));
  restore();
  now = now.next(1);
  put({});
  EXPECT_EQ(offsets(), (Offsets{3, 4}));
  put(stream_key(1));
  EXPECT_EQ(offsets(), (Offsets{3, 4, 5}));
}

TEST_F(CompactedStream, AKeyThatComesBackIsNotDeleted) {
  make(compacted());
  put(stream_key(1), 0);
  put(stream_key(1));
  now = now.next(2 * day);
  put({});
  EXPECT_EQ(offsets(), (Offsets{1, 2}));
}

TEST_F(CompactedStream, TheNewestMessageStaysThoughItDeletes) {
  make(compacted());
  put(stream_key(1), 0);
  now = now.next(2 * day);
  put(stream_key(1), 0);
  EXPECT_EQ(offsets(), Offsets{1});
}

TEST_F(CompactedStream, AKeyIsForgottenWithItsMessage) {
  make(compacted(100));
  for (std::uint64_t i = 0; i < 10'000; ++i)
    put(stream_key(i), 10);
  EXPECT_EQ(record().messages.size(), 10u);
  EXPECT_EQ(record().keys->newest().size(), 10u);
  EXPECT_LT(record().keys->memory_octets(), 20'000u);
  put(stream_key(0), 10);
  EXPECT_EQ(record().messages.size(), 10u);
}

TEST_F(CompactedStream, SecondsOfWhichNothingIsLeftDoNotAddUp) {
  make(compacted());
  put(stream_key(0));
  for (std::uint64_t i = 0; i < 5'000; ++i) {
    now = now.next(2000);
    put(stream_key(1 + i % 10));
  }
  EXPECT_EQ(record().messages.size(), 11u);
  EXPECT_LT(record().stream->runs(), 100u);
  EXPECT_EQ(record().stream->since(Stamp(0)), Ordinal(0));
  EXPECT_EQ(record().stream->since(now), Ordinal(5000));
  EXPECT_EQ(record().stream->since(Stamp(now.value - 2000)), Ordinal(4999));
}

TEST_F(CompactedStream, AgeTakesWhatWasNotReplacedInTime) {
  make(compacted({}, 10'000));
  put(stream_key(1));
  put(stream_key(2));
  now = now.next(6000);
  put(stream_key(1));
  now = now.next(6000);
  put(stream_key(3));
  EXPECT_EQ(offsets(), (Offsets{2, 3}));
}

TEST_F(CompactedStream, ADelayedMessageHasItsKeyWhenItIsReady) {
  make(compacted());
  put(stream_key(1), 10, 500);
  put(stream_key(1));
  restore();
  EXPECT_EQ(offsets(), Offsets{0});
  now = now.next(500);
  put({});
  EXPECT_EQ(offsets(), (Offsets{1, 2}));
}

TEST_F(CompactedStream, KeepsItsKeyWhateverAPolicySays) {
  make(compacted());
  put(stream_key(1));
  for (Machine* one : {&machine, twin.get()})
    one->configure(orders, Settings{.stream = Retention{50, {}}}, effects);
  put(stream_key(1));
  EXPECT_EQ(offsets(), Offsets{1});
  EXPECT_EQ(record().settings->stream, (Retention{50, {}, {}, "key"}));
}

TEST_F(CompactedStream, IsAMalformedRecordWhenItIsCut) {
  make(compacted());
  put(stream_key(1));
  put(stream_key(2), 0);
  put(stream_key(3), 10, 500);
  const std::string written = *machine.encoded_queue(orders);
  EXPECT_EQ(written[0], 10);
  for (std::size_t cut = 0; cut < written.size(); ++cut) {
    Machine copy;
    EXPECT_FALSE(copy.restore_queue(std::string_view(written).substr(0, cut))) << cut;
  }
}

TEST_F(CompactedStream, AMillionKeysCostSixtyOctetsEachAtMost) {
  StreamKeys keys;
  for (std::uint64_t i = 0; i < 1'000'000; ++i) {
    const MessageId message{EntryIndex(i), Slot(0)};
    keys.expect(message, {i * 0x9e3779b97f4a7c15u, i * 0xd6e8feb86659fd93u + 1});
    EXPECT_FALSE(keys.add(message, Ordinal(i), false, now));
  }
  EXPECT_LT(keys.memory_octets(), 60'000'000u);
  make({});
}

TEST_F(CompactedStream, GoesByAnObviousRule) {
  struct Kept {
    std::uint64_t offset, key;
    std::uint32_t size;
    Stamp came;
  };
  std::mt19937_64 random(7);
  make(compacted(400));
  std::vector<Kept> model;
  for (std::uint64_t step = 0; step < 5'000; ++step) {
    now = now.next(random() % 50 == 0 ? day / 3 : random() % 100);
    const std::uint64_t number = random() % 9;
    const auto size = static_cast<std::uint32_t>(random() % 4 * 20);
    put(number == 0 ? DuplicateKey() : stream_key(number), size);
    if (number != 0) std::erase_if(model, [&](const Kept& one) { return one.key == number; });
    std::erase_if(model, [&](const Kept& one) {
      return one.key != 0 && one.size == 0 && one.came.next(day) <= now;
    });
    model.push_back({step, number, size, now});
    const auto octets = [&] {
      std::uint64_t sum = 0;
      for (const Kept& one : model)
        sum += one.size;
      return sum;
    };
    while (octets() > 400)
      model.erase(model.begin());
    Offsets expected;
    for (const Kept& one : model)
      expected.push_back(one.offset);
    ASSERT_EQ(offsets(), expected) << "step " << step;
    if (random() % 50 == 0) restore();
    if (step % 100 == 0) ASSERT_EQ(snapshot_of(machine), snapshot_of(*twin)) << "step " << step;
  }
}

}  // namespace
}  // namespace warren::queue
