#include "storage/read_pool.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <future>
#include <latch>
#include <memory>
#include <mutex>
#include <set>
#include <span>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "tests/support/no_new_threads.h"
#include "tests/unit/storage/fixture.h"

namespace warren::storage {
namespace {

// Each read takes a millisecond. It counts how many are under way together.
class SlowCountingDisk final : public rocksdb::FileSystemWrapper {
 public:
  SlowCountingDisk() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}
  const char* Name() const override { return "SlowCountingDisk"; }
  rocksdb::IOStatus NewRandomAccessFile(const std::string& name,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
                                        rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus status = target()->NewRandomAccessFile(name, options, result, debug);
    if (status.ok()) *result = std::make_unique<File>(*this, std::move(*result));
    return status;
  }

  std::atomic<int> reading{0}, most_at_once{0};

 private:
  struct File final : rocksdb::FSRandomAccessFileOwnerWrapper {
    File(SlowCountingDisk& owner, std::unique_ptr<rocksdb::FSRandomAccessFile> file)
        : FSRandomAccessFileOwnerWrapper(std::move(file)), disk(owner) {}
    rocksdb::IOStatus Read(std::uint64_t offset, std::size_t bytes,
                           const rocksdb::IOOptions& options, rocksdb::Slice* result, char* scratch,
                           rocksdb::IODebugContext* debug) const override {
      const int now = ++disk.reading;
      for (int most = disk.most_at_once; most < now;)
        disk.most_at_once.compare_exchange_weak(most, now);
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
      --disk.reading;
      return target()->Read(offset, bytes, options, result, scratch, debug);
    }
    SlowCountingDisk& disk;
  };
};

class ReadPoolTest : public testing::Test {
 protected:
  static constexpr std::uint64_t count = 400;

  static std::string data_of(std::uint64_t index) {
    return std::to_string(index).append(2000, 'x');
  }

  void SetUp() override {
    store.log->create(group_one, self_member);
    raft::GroupWrite write{group_one, std::nullopt, {}};
    for (std::uint64_t index = 1; index <= count; ++index)
      write.entries.push_back(make_entry(1, index, data_of(index)));
    store.write({write});
    store.wait_written();
    ASSERT_TRUE(store.database->db().Flush({}, store.database->log()).ok());
    // The last key has no entry.
    for (std::uint64_t index = 1; index <= count + 1; ++index)
      keys.push_back({group_one, raft::Index(index)});
  }

  // A busy machine may start the threads late, so the request is repeated until they overlap.
  template <typename Read>
  void expect_reads_at_once(int expected, Read read) {
    for (int round = 0; round < 50 && (round == 0 || disk->most_at_once < expected); ++round) {
      const std::vector<ReadEntry> entries = read();
      ASSERT_EQ(entries.size(), count + 1);
      for (std::uint64_t index = 1; index <= count; ++index)
        ASSERT_EQ(entries[index - 1].entry.value().bytes(), data_of(index));
      ASSERT_FALSE(entries.back().entry);
    }
    EXPECT_EQ(disk->most_at_once, expected);
  }

  const TempDir dir;
  const std::shared_ptr<SlowCountingDisk> disk = std::make_shared<SlowCountingDisk>();
  const std::unique_ptr<rocksdb::Env> env = rocksdb::NewCompositeEnv(disk);
  TestStore store{dir.path(), {.env = env.get()}, 0};
  std::vector<LogKey> keys;
};

TEST_F(ReadPoolTest, OneRequestOccupiesAllThreadsOnASlowDisk) {
  ReadPool pool(*store.database, 12);
  expect_reads_at_once(12, [&] {
    const auto result = std::make_shared<std::promise<std::vector<ReadEntry>>>();
    auto future = result->get_future();
    pool.submit_reads(keys, EntryData::copied, [result](std::vector<ReadEntry> read) {
      result->set_value(std::move(read));
    });
    return future.get();
  });
}

TEST_F(ReadPoolTest, ABackgroundReadOccupiesItsCallerAndHalfOfTheThreads) {
  ReadPool pool(*store.database, 12);
  expect_reads_at_once(7, [&] { return pool.read_in_background(keys); });
}

TEST_F(ReadPoolTest, BackgroundJobsThatBlockDelayNoOtherWork) {
  std::latch blocked(2), released(1), ordinary_done(1);
  std::atomic<int> started{0};
  {
    ReadPool pool(*store.database, 4);
    for (int i = 0; i < 4; ++i)
      pool.submit_background([&](Database&) {
        if (++started <= 2) blocked.count_down();
        released.wait();
      });
    blocked.wait();
    pool.submit([&](Database&) { ordinary_done.count_down(); });
    ordinary_done.wait();
    EXPECT_EQ(pool.read_in_background(std::span(keys).first(20)).size(), 20u);
    EXPECT_EQ(started, 2);
    released.count_down();
  }
  EXPECT_EQ(started, 4);
}

TEST_F(ReadPoolTest, TwoThreadsDoAllWorkUnlessReadsWait) {
  std::latch done(1);
  std::mutex mutex;
  std::set<std::thread::id> threads;
  {
    ReadPool pool(*store.database, 12);
    for (int i = 0; i < 1000; ++i)
      pool.submit([&](Database&) {
        std::this_thread::yield();
        const std::lock_guard lock(mutex);
        threads.insert(std::this_thread::get_id());
      });
    pool.submit([&](Database&) { done.count_down(); });
    done.wait();
  }
  EXPECT_LE(threads.size(), 2u);
}

TEST(ReadPool, TheLimitFollowsTheReactorsUnlessItIsSet) {
  EXPECT_EQ(ReadPool::thread_limit(0, 1), 16u);
  EXPECT_EQ(ReadPool::thread_limit(0, 6), 24u);
  EXPECT_EQ(ReadPool::thread_limit(0, 64), 32u);
  EXPECT_EQ(ReadPool::thread_limit(3, 8), 3u);
  EXPECT_EQ(ReadPool::thread_limit(1, 8), 2u);
}

TEST_F(ReadPoolTest, ThePermanentThreadsDoAllWorkIfNoOtherCanBeStarted) {
  ReadPool pool(*store.database, 12);
  const NoNewThreads limit;
  expect_reads_at_once(3, [&] { return pool.read_in_background(keys); });
}

}  // namespace
}  // namespace warren::storage
