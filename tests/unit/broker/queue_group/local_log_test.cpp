#include "broker/queue_group/local_log.h"

#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <random>
#include <set>
#include <utility>

namespace warren::queue_group {
namespace {

using namespace std::chrono_literals;

// Jobs run when the test says so. Discarded bytes become zeros.
class MemoryPages final : public PageStore {
 public:
  PageId new_page() override { return ++last_; }
  void submit(Job job) override { jobs.push_back(std::move(job)); }
  bool write(PageId page, std::span<const Data> records) override {
    ++writes;
    if (full) return false;
    for (const Data& record : records)
      pages[page] += *record + std::string(record_overhead, '#');
    return true;
  }
  std::expected<Data, PageError> read(PageId page, Extent record) override {
    if (read_error) return std::unexpected(*read_error);
    return std::make_shared<const std::string>(
        pages.at(page).substr(record.offset, record.size - record_overhead));
  }
  void discard(PageId page, std::span<const Extent> unused) override {
    if (!pages.contains(page)) return;
    for (const Extent hole : unused)
      pages.at(page).replace(hole.offset, hole.size, hole.size, '\0');
  }
  void remove(PageId page) override { pages.erase(page); }

  void run(std::size_t which = 0) {
    const Job job = std::move(jobs[which]);
    jobs.erase(jobs.begin() + static_cast<std::ptrdiff_t>(which));
    if (const auto finish = job()) finish();
  }
  std::size_t used_bytes() const {
    std::size_t sum = 0;
    for (const auto& [id, bytes] : pages)
      sum += bytes.size() - static_cast<std::size_t>(std::ranges::count(bytes, '\0'));
    return sum;
  }

  std::deque<Job> jobs;
  std::map<PageId, std::string> pages;
  std::size_t writes = 0;
  bool full = false;
  std::optional<PageError> read_error;

 private:
  PageId last_;
};

class LocalLogTest : public testing::Test {
 protected:
  static constexpr std::size_t entry_bytes = 10'000, memory_bytes = 100'000;

  // The jobs that the log leaves own the store that holds them.
  void TearDown() override {
    log.reset();
    store->jobs.clear();
  }

  static std::string data_of(std::uint64_t index) {
    return std::to_string(index) + std::string(entry_bytes, 'x');
  }
  void append(std::size_t count) {
    for (; count > 0; --count) {
      ++last;
      log->append(EntryIndex(last), std::make_shared<const std::string>(data_of(last)));
    }
  }
  void erase(std::uint64_t from, std::uint64_t through) {
    log->erase(EntryIndex(from), EntryIndex(through));
  }
  void ask(std::uint64_t index) {
    log->read({EntryIndex(index)}, [this](const std::vector<storage::ReadEntry>& entries) {
      return [this, one = entries.at(0)] {
        answers[one.index.value] = one.entry           ? *one.entry->data
                                   : one.error.empty() ? "gone"
                                                       : "damaged";
      };
    });
  }
  void settle() {
    for (log->turn(now); !store->jobs.empty(); log->turn(now))
      store->run();
  }
  std::string read(std::uint64_t index) {
    answers.erase(index);
    ask(index);
    settle();
    return answers[index];
  }

  BootTime now{100s};
  std::shared_ptr<MemoryPages> store = std::make_shared<MemoryPages>();
  std::optional<LocalLog> log{std::in_place, store, LocalLog::Limits{memory_bytes, 200'000}};
  std::uint64_t last = 0;
  std::map<std::uint64_t, std::string> answers;
};

TEST_F(LocalLogTest, ASmallBacklogTouchesNoDisk) {
  for (int round = 0; round < 10; ++round) {
    append(4);
    EXPECT_EQ(read(last), data_of(last));
    erase(1, last);
  }
  EXPECT_EQ(store->writes, 0u);
  EXPECT_EQ(log->memory_bytes(), 0u);
}

TEST_F(LocalLogTest, ALargeBacklogIsPagedOutAndReadBack) {
  append(200);
  settle();
  EXPECT_LE(log->memory_bytes(), memory_bytes);
  for (std::uint64_t index = 1; index <= last; ++index) {
    ASSERT_EQ(read(index), data_of(index));
    erase(index, index);
    ASSERT_EQ(read(index), "gone");
  }
  EXPECT_TRUE(store->pages.empty());
}

TEST_F(LocalLogTest, AFewOldEntriesDoNotKeepTheSpaceOfTheirPages) {
  append(200);
  settle();
  for (std::uint64_t kept = 1; kept < last; kept += 10)
    erase(kept + 1, kept + 9);
  settle();
  EXPECT_LT(store->used_bytes(), 2 * 20 * entry_bytes);
  for (std::uint64_t kept = 1; kept < last; kept += 10)
    EXPECT_EQ(read(kept), data_of(kept));
}

TEST_F(LocalLogTest, WhatIsConsumedWhileItIsWrittenLeavesNoPage) {
  append(15);
  log->turn(now);
  erase(1, last);
  settle();
  EXPECT_EQ(store->writes, 1u);
  EXPECT_TRUE(store->pages.empty());
}

TEST_F(LocalLogTest, AReadUnderWayKeepsItsPage) {
  append(15);
  settle();
  ask(1);
  log->turn(now);
  erase(1, last);
  ASSERT_EQ(store->jobs.size(), 1u);
  settle();
  EXPECT_EQ(answers[1], data_of(1));
  EXPECT_TRUE(store->pages.empty());
}

TEST_F(LocalLogTest, ASlowDiskHoldsTheGroupBackButAStalledOneDoesNot) {
  append(15);
  log->turn(now);
  EXPECT_FALSE(log->is_backed_up(now));
  append(15);
  EXPECT_TRUE(log->is_backed_up(now + 1s));
  EXPECT_FALSE(log->is_backed_up(now + 3s));
  settle();
  EXPECT_FALSE(log->is_backed_up(now));
}

TEST_F(LocalLogTest, AFullDiskLosesNothingHoldsNothingBackAndIsTriedAgain) {
  store->full = true;
  append(100);
  settle();
  EXPECT_EQ(read(1), data_of(1));
  EXPECT_EQ(store->writes, 1u);
  log->turn(now += 1s);
  EXPECT_FALSE(log->is_backed_up(now));
  settle();
  store->full = false;
  now += 1s;
  settle();
  EXPECT_LE(log->memory_bytes(), memory_bytes);
  EXPECT_EQ(read(1), data_of(1));
}

TEST_F(LocalLogTest, AReadThatFailsForNowIsTriedAgain) {
  append(15);
  settle();
  store->read_error = PageError::unavailable;
  EXPECT_EQ(read(1), "");
  store->read_error.reset();
  now += 1s;
  settle();
  EXPECT_EQ(answers[1], data_of(1));
}

TEST_F(LocalLogTest, ADamagedRecordIsReported) {
  append(15);
  settle();
  store->read_error = PageError::damaged;
  EXPECT_EQ(read(1), "damaged");
}

TEST_F(LocalLogTest, ALogThatEndsRemovesItsPagesAndTheOneUnderWay) {
  append(50);
  settle();
  append(50);
  ask(1);
  log->turn(now);
  log.reset();
  while (!store->jobs.empty())
    store->run();
  EXPECT_TRUE(store->pages.empty());
  EXPECT_TRUE(answers.empty());
}

TEST_F(LocalLogTest, JobsMayFinishInAnyOrder) {
  std::mt19937_64 random(5);
  std::set<std::uint64_t> live, asked;
  for (int step = 0; step < 2000; ++step) {
    append(1);
    live.insert(last);
    const std::uint64_t one = 1 + random() % last;
    if (live.contains(one) && asked.insert(one).second) ask(one);
    log->turn(now);
    const std::uint64_t from = 1 + random() % last, through = from + random() % 3;
    erase(from, through);
    live.erase(live.lower_bound(from), live.upper_bound(through));
    while (!store->jobs.empty() && random() % 3 != 0)
      store->run(random() % store->jobs.size());
  }
  settle();
  for (const std::uint64_t index : asked)
    ASSERT_EQ(answers[index], data_of(index));
  for (const std::uint64_t index : live)
    ASSERT_EQ(read(index), data_of(index));
  erase(1, last);
  settle();
  EXPECT_TRUE(store->pages.empty());
}

}  // namespace
}  // namespace warren::queue_group
