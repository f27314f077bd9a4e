#include "broker/queue/index/arrival_times.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

namespace warren::queue {
namespace {

// One message in each log entry.
struct TimedList {
  void add(Stamp time, Stamp now) {
    times.note(next, time, now, messages);
    messages.append({next, {EntryIndex(next.value + 1), Slot(0)}});
    ++next;
  }
  void add(Stamp now) { add(now, now); }
  void erase(std::uint64_t ordinal) { messages.erase({EntryIndex(ordinal + 1), Slot(0)}); }
  Stamp time_of(std::uint64_t ordinal) const {
    return ArrivalTimes::Reader(times).time_of(Ordinal(ordinal));
  }
  std::string encoded() const {
    ByteWriter out;
    times.encode(out);
    return out.take();
  }

  MessageList messages;
  ArrivalTimes times;
  Ordinal next;
};

constexpr Stamp first_arrival{1'700'000'000'000};

TEST(ArrivalTimes, MessagesWithinASecondShareTheTimeOfTheFirst) {
  TimedList list;
  for (const std::uint64_t ms : {0, 999, 1000, 5000})
    list.add(first_arrival.next(ms));
  EXPECT_EQ(list.time_of(1), first_arrival);
  EXPECT_EQ(list.time_of(2), first_arrival.next(1000));
  EXPECT_EQ(list.time_of(3), first_arrival.next(5000));
}

TEST(ArrivalTimes, AnUnknownTimeIsNeverTakenFromANeighbour) {
  TimedList list;
  for (std::uint64_t i = 0; i < 3000; ++i)
    list.add(i % 3 == 1 ? Stamp() : first_arrival.next(i), first_arrival.next(10'000'000));
  ArrivalTimes::Reader reader(list.times);
  for (std::uint64_t i = 0; i < 3000; ++i)
    ASSERT_EQ(bool(reader.time_of(Ordinal(i))), i % 3 != 1) << i;
}

TEST(ArrivalTimes, ABacklogOfADayIsSmallAndAtMostOnePercentTooOld) {
  constexpr std::uint64_t seconds = 86'400;
  TimedList list;
  for (std::uint64_t second = 0; second < seconds; ++second)
    list.add(first_arrival.next(second * 1000));
  EXPECT_LT(list.encoded().size(), 8192u);
  const Stamp now = first_arrival.next(seconds * 1000);
  ArrivalTimes::Reader reader(list.times);
  for (std::uint64_t second = 0; second < seconds; ++second) {
    const std::uint64_t age_ms = (seconds - second) * 1000;
    const std::uint64_t reported_ms = now.value - reader.time_of(Ordinal(second)).value;
    ASSERT_GE(reported_ms, age_ms) << second;
    ASSERT_LE(reported_ms, age_ms + age_ms / 100) << second;
  }
}

TEST(ArrivalTimes, OneOldMessageKeepsNoRunsOfSettledOnes) {
  TimedList list;
  list.add(first_arrival);
  for (std::uint64_t second = 1; second < 2000; ++second) {
    list.add(first_arrival.next(second * 1000));
    list.erase(second);
  }
  EXPECT_EQ(list.time_of(0), first_arrival);
  EXPECT_LT(list.encoded().size(), 100u);
}

TEST(ArrivalTimes, ADecodedCopyContinuesLikeTheOriginal) {
  TimedList original, copy;
  for (std::uint64_t second = 0; second < 600; ++second) {
    for (TimedList* list : {&original, &copy}) {
      list->add(first_arrival.next(second * 1500));
      if (second % 3 == 2) list->erase(second / 3);
    }
    const std::string bytes = copy.encoded();
    ByteReader in(bytes);
    copy.times.clear();
    ASSERT_TRUE(copy.times.decode(in) && in.at_end());
    ASSERT_EQ(copy.encoded(), original.encoded()) << second;
  }
}

TEST(ArrivalTimes, ATruncatedEncodingIsRefused) {
  TimedList list;
  for (const std::uint64_t ms : {0, 2000, 4000})
    list.add(first_arrival.next(ms));
  const std::string bytes = list.encoded();
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    ByteReader in(std::string_view(bytes).substr(0, size));
    EXPECT_FALSE(ArrivalTimes().decode(in)) << size;
  }
}

}  // namespace
}  // namespace warren::queue
