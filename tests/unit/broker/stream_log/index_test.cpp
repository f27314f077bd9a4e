#include "broker/stream_log/index.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

namespace warren::stream_log {
namespace {

constexpr QueueId indexed_stream(7);

// An index with its snapshot, beside a plain list of the same rows.
class IndexAndModel {
 public:
  IndexAndModel(std::uint64_t page_rows, std::uint64_t seed)
      : page_rows_(page_rows), random_(seed) {
    open_store();
    index.attach(indexed_stream, store);
  }

  std::uint64_t draw(std::uint64_t below) { return random_() % below; }

  void push() {
    last_.offset = last_.end().next(draw(8) == 0 ? draw(1000) : 0);
    ++last_.id.slot;
    if (draw(3) == 0) last_.id = {EntryIndex(++entries_), Slot()};
    if (draw(4) == 0) last_.records = 1 + static_cast<std::uint32_t>(draw(200));
    if (draw(4) == 0) last_.size = static_cast<std::uint32_t>(draw(1 << 20));
    if (draw(9) == 0) last_.properties = static_cast<std::uint32_t>(draw(99));
    if (draw(3) == 0) last_.arrived = last_.arrived.next(draw(50));
    if (draw(3) == 0) last_.timestamp_ms = last_.arrived.value + draw(200) - 100;
    index.push_back(last_);
    model.push_back(last_);
  }
  void pop() {
    index.pop_front();
    model.pop_front();
  }
  // Removes or replaces rows of a random range, sometimes all of them.
  void clean() {
    const std::uint64_t first = draw(model.size()), count = draw(4 * page_rows_ + 9);
    const std::uint64_t one_in = 1 + draw(4);
    const EntryIndex entry(++entries_);
    const bool only_removes = draw(2) == 0;
    std::vector<RowChange> changes;
    std::deque<Row> left;
    for (std::uint32_t at = 0; at < model.size(); ++at) {
      Row row = model[at];
      const bool is_changed = at >= first && at < first + count && draw(one_in) == 0;
      if (is_changed && at + 1 < model.size() && (only_removes || draw(2) == 0)) {
        changes.push_back({row.offset, std::nullopt});
        continue;
      }
      if (is_changed) {
        row.id = {entry, Slot(at)};
        row.size /= 2;
        row.removed = static_cast<std::uint32_t>(draw(row.records));
        changes.push_back({row.offset, row});
      }
      left.push_back(row);
    }
    index.replace(changes, entry);
    model = std::move(left);
  }
  void write_snapshot() {
    std::vector<StatePart> parts;
    store.take_changes(parts);
    for (const StatePart& part : parts)
      if (part.octets)
        EXPECT_TRUE(used_keys_.insert(part.key).second &&
                    disk.emplace(part.key, *part.octets).second);
      else
        EXPECT_EQ(disk.erase(part.key), 1u);
    store.on_snapshot_durable();
  }
  void restart() {
    write_snapshot();
    ByteWriter record;
    index.encode(record);
    index = Index();
    open_store();
    Index::Pages pages;
    for (const auto& [key, bytes] : disk)
      pages.push_back(store.restore(PageView::decode(bytes).value().summary, bytes));
    ByteReader in(record.str());
    ASSERT_TRUE(index.decode(in) && in.at_end());
    ASSERT_TRUE(index.attach(indexed_stream, store, pages));
  }

  PageStore store;
  Index index;
  std::deque<Row> model;
  std::map<std::string, std::string> disk;
  std::size_t reads = 0;

 private:
  void open_store() {
    store = PageStore();
    store.set_page_rows(page_rows_);
    store.set_reader([this](const std::string& key) { return ++reads, disk.at(key); });
  }

  const std::uint64_t page_rows_;
  std::mt19937_64 random_;
  Row last_{.timestamp_ms = 1'000'000, .arrived = Stamp(1'000'000)};
  std::uint64_t entries_ = 0;
  std::set<std::string> used_keys_;
};

void compare_with_model(IndexAndModel& both) {
  RowTotals totals;
  for (const Row& row : both.model)
    totals += RowTotals::of(row);
  ASSERT_EQ(both.index.totals(), totals);
  ASSERT_EQ(both.index.front(), both.model.front());
  ASSERT_EQ(both.index.back(), both.model.back());

  const Ordinal from(both.draw(both.model.back().end().value + 2));
  std::deque<Row> listed, expected = both.model;
  both.index.for_each(from, [&](const Row& row) { return listed.push_back(row), true; });
  std::erase_if(expected, [&](const Row& row) { return row.end() <= from; });
  ASSERT_TRUE(listed == expected) << "from " << from.value;

  const Row chosen = both.model[both.draw(both.model.size())];
  ASSERT_EQ(both.index.find(chosen.id), chosen);
  ASSERT_EQ(both.index.find({chosen.id.entry, Slot(9999)}), std::nullopt);
  const std::uint64_t time = chosen.timestamp_ms + both.draw(300);
  const auto later =
      std::ranges::find_if(both.model, [&](const Row& row) { return row.timestamp_ms >= time; });
  ASSERT_EQ(both.index.find_time(time),
            later == both.model.end() ? std::nullopt : std::optional(*later));
}

TEST(LogIndex, TheSearchByArrivalStartsWithinAPageOfItsRow) {
  constexpr std::ptrdiff_t page_rows = 8;
  IndexAndModel both(page_rows, 1);
  for (int i = 0; i < 100; ++i)
    both.push();
  for (const Row& row : both.model) {
    const auto first = std::ranges::lower_bound(both.model, row.arrived, {}, &Row::arrived);
    const auto start = std::ranges::lower_bound(
        both.model, both.index.arrival_search_start(row.arrived), {}, &Row::offset);
    EXPECT_GE(first - start, 0);
    EXPECT_LT(first - start, page_rows);
  }
}

TEST(LogIndex, AgreesWithAPlainListAcrossSnapshotsAndRestarts) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE(seed);
    IndexAndModel both(seed % 3 == 0 ? 150 : seed, seed);
    both.push();
    for (int step = 0; step < 100; ++step) {
      for (std::uint64_t left = both.draw(60); left > 0; --left)
        both.push();
      for (std::uint64_t left = both.draw(step % 50 < 35 ? 20 : 150);
           left > 0 && both.model.size() > 1; --left)
        both.pop();
      if (both.draw(3) == 0) both.write_snapshot();
      if (both.draw(9) == 0) both.restart();
      ASSERT_NO_FATAL_FAILURE(compare_with_model(both));
    }
    both.write_snapshot();
    EXPECT_EQ(both.disk.size(), both.index.pages().size());
  }
}

TEST(LogIndex, AgreesWithAPlainListWhileRowsAreReplacedAndRemoved) {
  for (std::uint64_t seed = 1; seed <= 14; ++seed) {
    SCOPED_TRACE(seed);
    const bool has_many_blocks = seed > 12;
    IndexAndModel both(has_many_blocks ? 200 : seed % 4 == 0 ? 100 : seed, seed);
    both.push();
    for (int step = 0; step < 80; ++step) {
      for (std::uint64_t left = both.draw(has_many_blocks ? 250 : 25); left > 0; --left)
        both.push();
      for (std::uint64_t left = both.draw(4); left > 0 && both.model.size() > 1; --left)
        both.pop();
      for (std::uint64_t left = both.draw(3); left > 0; --left)
        both.clean();
      if (both.draw(3) == 0) both.write_snapshot();
      if (both.draw(9) == 0) both.restart();
      ASSERT_NO_FATAL_FAILURE(compare_with_model(both));
    }
    both.write_snapshot();
    EXPECT_EQ(both.disk.size(), both.index.pages().size());
  }
}

TEST(LogIndex, AListCanBeSplitAtEveryOffsetAndJoinedAgain) {
  RowList whole;
  for (std::uint32_t i = 0; i < 200; ++i)
    whole.push_back({Ordinal(i), 1, {EntryIndex(5), Slot(i)}, i % 3});
  whole.pop_front();
  for (std::uint64_t offset = 0; offset <= 200; ++offset) {
    RowList list = whole;
    RowList rest = list.split_off(Ordinal(offset));
    EXPECT_TRUE(list.empty() || list.back().end() <= Ordinal(offset));
    EXPECT_LT(rest.size(), 200 - offset + 64);
    for (; !rest.empty(); rest.pop_front())
      list.push_back(rest.front());
    ASSERT_EQ(list.size(), whole.size());
    ASSERT_EQ(list.encode(), whole.encode()) << offset;
  }
}

TEST(LogIndex, PagesThatHaveShrunkAreJoined) {
  IndexAndModel both(8, 1);
  for (int i = 0; i < 800; ++i)
    both.push();
  for (std::size_t at = 0; at < 800; ++at)
    if (const RowChange removal{both.model[at].offset, std::nullopt}; at % 8 != 7)
      both.index.replace({&removal, 1}, EntryIndex(1000 + at));
  EXPECT_EQ(both.index.totals().rows, 100u);
  EXPECT_LE(both.index.pages().size(), 2 * 100u / 8);
}

TEST(LogIndex, APageLeavesMemoryOnlyWhenItsSnapshotIsDurable) {
  IndexAndModel both(8, 1);
  for (int i = 0; i < 100; ++i)
    both.push();
  const auto in_memory = [&both] {
    return std::ranges::count_if(both.index.pages(),
                                 [](const auto& page) { return !!page->bytes; });
  };
  std::vector<StatePart> parts;
  both.store.take_changes(parts);
  EXPECT_EQ(parts.size(), 11u);
  EXPECT_EQ(in_memory(), 11);
  both.store.on_snapshot_durable();
  EXPECT_EQ(in_memory(), 1);
}

TEST(LogIndex, AReaderCanLoadEveryPageItself) {
  IndexAndModel both(8, 2);
  for (int i = 0; i < 100; ++i)
    both.push();
  both.restart();
  std::deque<Row> listed;
  std::size_t loaded = 0;
  for (Ordinal from; listed.size() < both.model.size(); from = listed.back().end()) {
    if (const auto key = both.index.missing_page(from)) {
      ASSERT_FALSE(both.index.add_page(from, both.disk.begin()->second));
      ASSERT_TRUE(both.index.add_page(from, both.disk.at(*key)));
      ++loaded;
    }
    const std::size_t before = listed.size();
    both.index.for_each_in_memory(from,
                                  [&](const Row& row) { return listed.push_back(row), true; });
    ASSERT_GT(listed.size(), before);
  }
  EXPECT_TRUE(listed == both.model);
  EXPECT_EQ(loaded, 10u);
  EXPECT_EQ(both.reads, 0u);
}

TEST(LogIndex, ALostPageIsReportedAndLeavesAGap) {
  IndexAndModel both(2, 3);
  for (int i = 0; i < 20; ++i)
    both.push();
  both.restart();
  both.store.set_reader([](const std::string&) { return std::nullopt; });
  EXPECT_EQ(both.store.damage(), "");
  std::size_t rows = 0;
  both.index.for_each(Ordinal(), [&rows](const Row&) { return ++rows > 0; });
  EXPECT_TRUE(both.store.damage().contains("no other node has provided a copy"));
  EXPECT_EQ(rows, 6u);  // the head, one cached page and the tail
  EXPECT_FALSE(both.index.find(both.model[9].id));
  const std::vector<RowChange> changes{{both.model[2].offset}, {both.model[9].offset}};
  both.index.replace(changes, EntryIndex(99));
  for (const std::size_t at : {0, 1, 3, 18, 19}) {
    ASSERT_TRUE(both.index.front() == both.model[at]) << at;
    both.index.pop_front();
  }
  EXPECT_TRUE(both.index.empty());
}

TEST(LogIndex, EqualMessagesTakeAboutOneByteEach) {
  RowList rows;
  for (std::uint32_t i = 0; i < 4096; ++i)
    rows.push_back({Ordinal(i), 1, {EntryIndex(5), Slot(i)}, 100, 2, 77, Stamp(77)});
  EXPECT_LT(encode_page(indexed_stream, rows).size(), 4096 * 5 / 4);
}

}  // namespace
}  // namespace warren::stream_log
