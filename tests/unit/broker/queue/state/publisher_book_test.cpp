#include "broker/queue/state/publisher_book.h"

#include <map>
#include <random>
#include <set>

#include "tests/unit/broker/queue/fixture.h"

namespace warren::queue {
namespace {

std::string octets(const PublisherBook& book) {
  ByteWriter out;
  book.encode(out);
  return out.take();
}

std::map<std::string, std::uint64_t> highest(const PublisherBook& book) {
  std::map<std::string, std::uint64_t> all;
  book.for_each(
      [&](std::string_view name, std::uint64_t number) { all[std::string(name)] = number; });
  return all;
}

// Who goes on above what it is told must miss nothing.
TEST(PublisherBook, TellsOfNothingAboveWhatWasRefused) {
  PublisherBook book;
  book.take({"a", 4}, Stamp(1));
  book.refuse({"a", 5}, Stamp(1));
  book.take({"a", 7}, Stamp(1));
  book.refuse({"b", 0}, Stamp(1));
  EXPECT_EQ(highest(book), (std::map<std::string, std::uint64_t>{{"a", 4}}));
  book.take({"a", 5}, Stamp(1));
  EXPECT_EQ(highest(book), (std::map<std::string, std::uint64_t>{{"a", 7}}));
}

TEST(PublisherBook, HasHadWhatIsNotAboveTheHighest) {
  PublisherBook book;
  EXPECT_FALSE(book.has_had({"a", 0}, Stamp(1)));
  book.take({"a", 5}, Stamp(1));
  EXPECT_TRUE(book.has_had({"a", 0}, Stamp(1)));
  EXPECT_TRUE(book.has_had({"a", 5}, Stamp(1)));
  EXPECT_FALSE(book.has_had({"a", 6}, Stamp(1)));
  EXPECT_FALSE(book.has_had({"b", 5}, Stamp(1)));
  book.take({"a", 2}, Stamp(2));
  EXPECT_EQ(highest(book), (std::map<std::string, std::uint64_t>{{"a", 5}}));
}

TEST(PublisherBook, WhatWasRefusedMayComeThoughHigherOnesWereTaken) {
  PublisherBook book;
  for (std::uint64_t number : {3, 4, 5, 9})
    book.refuse({"a", number}, Stamp(1));
  EXPECT_TRUE(highest(book).empty()) << "nothing was taken";
  book.take({"a", 20}, Stamp(1));
  for (std::uint64_t number = 0; number <= 20; ++number)
    EXPECT_EQ(book.has_had({"a", number}, Stamp(1)), number != 9 && (number < 3 || number > 5))
        << number;
  book.take({"a", 4}, Stamp(1));
  EXPECT_TRUE(book.has_had({"a", 4}, Stamp(1)));
  EXPECT_FALSE(book.has_had({"a", 3}, Stamp(1)));
  EXPECT_FALSE(book.has_had({"a", 5}, Stamp(1)));
  book.refuse({"a", 4}, Stamp(1));
  EXPECT_TRUE(book.has_had({"a", 4}, Stamp(1))) << "it has it";
}

TEST(PublisherBook, NothingThatWasRefusedIsLostHoweverMuchWas) {
  PublisherBook book;
  const std::uint64_t many = 10 * PublisherBook::most_runs;
  for (std::uint64_t number = 0; number < many; number += 2) {
    book.refuse({"a", number}, Stamp(1));
    book.take({"a", number + 1}, Stamp(1));
  }
  for (std::uint64_t number = 0; number < many; number += 2)
    EXPECT_FALSE(book.has_had({"a", number}, Stamp(1)));
  EXPECT_TRUE(book.has_had({"a", many - 1}, Stamp(1)));
  EXPECT_LT(book.memory_octets(), 10'000u);
}

TEST(PublisherBook, ForgetsWhoWasSilentForAWeek) {
  PublisherBook book;
  book.take({"a", 1}, Stamp(1000));
  book.take({"b", 1}, Stamp(2000));
  book.take({"a", 1}, Stamp(3000));  // again
  EXPECT_TRUE(book.has_had({"b", 1}, Stamp(1999 + PublisherBook::known_ms)));
  EXPECT_FALSE(book.has_had({"b", 1}, Stamp(2000 + PublisherBook::known_ms)));
  EXPECT_TRUE(book.has_had({"a", 1}, Stamp(2999 + PublisherBook::known_ms)));
  EXPECT_EQ(book.size(), 1u);
}

TEST(PublisherBook, ForgetsWhoWasNotHeardOfForLongest) {
  PublisherBook book;
  for (std::size_t i = 0; i < PublisherBook::most_publishers; ++i)
    book.take({"p" + std::to_string(i), 1}, Stamp(i));
  book.refuse({"p0", 2}, Stamp(99'999));
  book.take({"one more", 1}, Stamp(99'999));
  EXPECT_EQ(book.size(), PublisherBook::most_publishers);
  EXPECT_TRUE(book.has_had({"p0", 1}, Stamp(99'999)));
  EXPECT_FALSE(book.has_had({"p1", 1}, Stamp(99'999)));
  EXPECT_TRUE(book.has_had({"one more", 1}, Stamp(99'999)));
}

TEST(PublisherBook, ComesBackFromItsSnapshotAndRefusesHalfOfOne) {
  PublisherBook book;
  for (std::uint64_t i = 0; i < 300; ++i)
    if (i % 7 < 3)
      book.refuse({"p" + std::to_string(i % 5), i}, Stamp(5000 + i));
    else
      book.take({"p" + std::to_string(i % 5), i}, Stamp(5000 + i));
  const std::string written = octets(book);
  PublisherBook restored;
  ByteReader in(written);
  ASSERT_TRUE(restored.decode(in) && in.at_end());
  EXPECT_EQ(octets(restored), written);
  EXPECT_EQ(highest(restored), highest(book));
  for (std::size_t cut = 0; cut < written.size(); ++cut) {
    PublisherBook refused;
    ByteReader part(std::string_view(written).substr(0, cut));
    EXPECT_FALSE(refused.decode(part)) << "cut at " << cut;
  }
}

TEST(PublisherBook, RefusesAPublisherThatIsWrittenTwiceOrHasNoName) {
  for (const char* name : {"a", ""}) {
    ByteWriter out;
    out.varint(2);
    for (int i = 0; i < 2; ++i) {
      out.string(name);
      out.varint(1);
      out.varint(1);
      out.varint(0);
    }
    PublisherBook book;
    ByteReader in(out.str());
    EXPECT_FALSE(book.decode(in));
  }
}

class Sequences : public testing::Test {
 protected:
  Sequences() {
    machine.on_new_term(Term(1), EntryIndex(1));
    machine.create(orders, {}, effects);
    machine.create(bills, {}, effects);
  }
  ~Sequences() override { EXPECT_EQ(broken_invariant(machine), ""); }

  OutcomeCode put(std::uint64_t number, std::vector<QueueId> queues, std::vector<QueueId> full = {},
                  UploadKey upload = {}) {
    Enqueue command{{EntryIndex(++entry), Slot(0)}, 100, 0, Stamp(entry), queues, upload, 50};
    command.full = full;
    command.sequence = {"shop", number};
    machine.set_time(Stamp(entry));
    return machine.enqueue(command, effects).code;
  }
  std::uint64_t messages(QueueId queue) const { return machine.find(queue)->messages.size(); }

  Machine machine;
  Effects effects;
  std::uint64_t entry = 4;
};

TEST_F(Sequences, WhatOneOfTwoQueuesRefusedTheOtherHas) {
  EXPECT_EQ(put(1, {orders, bills}, {orders}), OutcomeCode::rejected);
  EXPECT_EQ(put(2, {orders, bills}), OutcomeCode::ok);
  EXPECT_EQ(put(1, {orders, bills}), OutcomeCode::ok);
  EXPECT_EQ(put(1, {orders, bills}, {orders, bills}), OutcomeCode::ok) << "both have had it";
  EXPECT_EQ(messages(orders), 2u);
  EXPECT_EQ(messages(bills), 2u);
}

TEST_F(Sequences, ABodyWhosePartsAreLostMayComeAgain) {
  const UploadKey upload{session_a, UploadId(9)};
  EXPECT_EQ(put(1, {orders}, {}, upload), OutcomeCode::rejected);
  EXPECT_EQ(put(2, {orders}), OutcomeCode::ok);
  machine.add_part(upload, {{EntryIndex(++entry), Slot(0)}, 50}, effects);
  EXPECT_EQ(put(1, {orders}, {}, upload), OutcomeCode::ok);
  EXPECT_EQ(messages(orders), 2u);
  EXPECT_EQ(put(1, {orders}, {}, upload), OutcomeCode::rejected);
  EXPECT_EQ(put(1, {orders}), OutcomeCode::ok);
  EXPECT_EQ(messages(orders), 2u) << "it has had that one";
}

TEST_F(Sequences, HaveAVersionOfTheRecord) {
  EXPECT_EQ((*machine.encoded_queue(orders))[0], 3);
  put(1, {orders});
  EXPECT_EQ((*machine.encoded_queue(orders))[0], 10);
  EXPECT_EQ((*machine.encoded_queue(bills))[0], 3);
}

// Each number is taken once by each queue, whoever is restored from a snapshot in between.
TEST(SequencesProperty, AreTakenByAnObviousRule) {
  for (unsigned seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937_64 random(seed);
    auto machine = std::make_unique<Machine>();
    Machine twin;
    struct Known {
      std::optional<std::uint64_t> highest;
      std::set<std::uint64_t> refused;
    };
    std::map<std::pair<QueueId, std::string>, Known> model;
    std::map<QueueId, std::uint64_t> taken;
    Effects effects;
    for (Machine* one : {machine.get(), &twin})
      for (QueueId id : {orders, bills})
        one->create(id, {}, effects);
    for (std::uint64_t step = 1; step <= 500; ++step) {
      const std::string publisher(1, static_cast<char>('a' + random() % 3));
      const std::uint64_t number = step / 8 + random() % 12;
      const std::vector<QueueId> queues{orders, bills};
      std::vector<QueueId> full;
      for (QueueId id : queues)
        if (random() % 4 == 0) full.push_back(id);
      Enqueue command{{EntryIndex(step), Slot(0)}, 1, 0, Stamp(step), queues};
      command.full = full;
      command.sequence = {publisher, number};
      machine->enqueue(command, effects);
      twin.enqueue(command, effects);
      for (QueueId id : queues) {
        Known& known = model[{id, publisher}];
        if (known.highest && number <= *known.highest && !known.refused.contains(number)) continue;
        if (std::ranges::count(full, id) != 0) {
          known.refused.insert(number);
          continue;
        }
        known.refused.erase(number);
        known.highest = std::max(known.highest.value_or(0), number);
        ++taken[id];
      }
      if (random() % 20 == 0) machine = std::make_unique<Machine>(copy_by_snapshot(*machine));
      ASSERT_EQ(machine->find(orders)->messages.size(), taken[orders]) << "step " << step;
      ASSERT_EQ(machine->find(bills)->messages.size(), taken[bills]) << "step " << step;
    }
    EXPECT_EQ(snapshot_of(*machine), snapshot_of(twin));
  }
}

}  // namespace
}  // namespace warren::queue
