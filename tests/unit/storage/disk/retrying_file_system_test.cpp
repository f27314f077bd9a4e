#include "storage/disk/retrying_file_system.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <rocksdb/env.h>

#include <fstream>
#include <iterator>
#include <random>

#include "tests/unit/storage/fixture.h"
#include "tests/unit/storage/small_disk.h"

namespace warren::storage {
namespace {

std::string content_of(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

struct RetryingFileSystemTest : ::testing::Test {
  std::unique_ptr<rocksdb::WritableFile> open(SmallDisk& disk, const std::string& name) {
    std::unique_ptr<rocksdb::WritableFile> file;
    const auto status =
        disk.room->env().NewWritableFile(dir.path() + "/" + name, &file, rocksdb::EnvOptions());
    EXPECT_TRUE(status.ok()) << status.ToString();
    return file;
  }
  TempDir dir;
};

TEST_F(RetryingFileSystemTest, ATableWriteResumesWhereItStopped) {
  SmallDisk disk(dir.path(), 700);
  int waits = 0;
  std::size_t size_while_waiting = 0;
  disk.on_wait = [&] {
    size_while_waiting = content_of(dir.path() + "/000001.sst").size();
    EXPECT_TRUE(disk.room->waits());
    if (++waits == 2) disk.give(5000);
  };
  auto file = open(disk, "000001.sst");
  const std::string data = std::string(600, 'a') + std::string(600, 'b');
  ASSERT_TRUE(file->Append(data).ok());
  ASSERT_TRUE(file->Close().ok());
  EXPECT_EQ(size_while_waiting, 700u);
  EXPECT_EQ(content_of(dir.path() + "/000001.sst"), data);
  EXPECT_EQ(waits, 2);
  EXPECT_EQ(disk.ended_waits, 1);
  EXPECT_FALSE(disk.room->waits());
}

TEST_F(RetryingFileSystemTest, ALogHoldsNothingHalfWrittenWhileItWaits) {
  SmallDisk disk(dir.path(), 1500);
  std::string while_waiting;
  disk.on_wait = [&] {
    while_waiting = content_of(dir.path() + "/000002.log");
    disk.give(5000);
  };
  auto file = open(disk, "000002.log");
  ASSERT_TRUE(file->Append(std::string(1000, 'a')).ok());
  ASSERT_TRUE(file->Sync().ok());
  // One record in two appends: the first alone would fit.
  ASSERT_TRUE(file->Append(std::string(400, 'b')).ok());
  ASSERT_TRUE(file->Append(std::string(400, 'c')).ok());
  ASSERT_TRUE(file->Sync().ok());
  EXPECT_EQ(while_waiting, std::string(1000, 'a'));
  ASSERT_TRUE(file->Close().ok());
  EXPECT_EQ(content_of(dir.path() + "/000002.log"),
            std::string(1000, 'a') + std::string(400, 'b') + std::string(400, 'c'));
}

// Appends and syncs random bytes in writes of these sizes, and returns them.
std::string append_random(rocksdb::WritableFile& file, const std::vector<std::size_t>& sizes) {
  std::minstd_rand random(1);
  std::string all;
  for (const std::size_t size : sizes) {
    std::string data(1009, '\0');  // a prime, so that misplaced pages differ
    std::ranges::generate(data, [&] { return static_cast<char>(random()); });
    while (data.size() < size)
      data += data;
    data.resize(size);
    EXPECT_TRUE(file.Append(data).ok());
    EXPECT_TRUE(file.Sync().ok());
    all += data;
  }
  return all;
}

TEST_F(RetryingFileSystemTest, LargeLogWritesAreAlignedAndSurviveARefusalOfDirectIo) {
  int direct_writes = 0;
  DiskRoomOptions options;
  options.write = [&](int file, const void* data, std::size_t size, off_t offset) -> ssize_t {
    if ((::fcntl(file, F_GETFL) & O_DIRECT) == 0) return ::pwrite(file, data, size, offset);
    EXPECT_EQ((reinterpret_cast<std::uintptr_t>(data) | size | offset) % 4096, 0u);
    errno = EINVAL;
    return ++direct_writes == 3 ? -1 : ::pwrite(file, data, size, offset);
  };
  DiskRoom room(options);
  const std::string path = dir.path() + "/000002.log";
  std::unique_ptr<rocksdb::WritableFile> file;
  ASSERT_TRUE(room.env().NewWritableFile(path, &file, {}).ok());
  std::string all = append_random(*file, {1u << 19, 1, 1'500'000, 5000, 9'000'000, 300'000, 7});
  ASSERT_TRUE(room.env().ReopenWritableFile(path, &file, {}).ok());
  all += append_random(*file, {300'000, 300'000});
  EXPECT_TRUE(content_of(path) == all);
  const int probe = ::open(path.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC);
  if (probe < 0) GTEST_SKIP() << "this file system has no direct I/O";
  ::close(probe);
  EXPECT_EQ(direct_writes, 13);
}

TEST_F(RetryingFileSystemTest, ALargeLogWriteWaitsForSpace) {
  SmallDisk disk(dir.path(), 1'200'000);
  disk.on_wait = [&] {
    EXPECT_EQ(content_of(dir.path() + "/000002.log").size(), 1000u);
    disk.give(5'000'000);
  };
  const std::string all = append_random(*open(disk, "000002.log"), {1000, 2'000'000});
  EXPECT_TRUE(content_of(dir.path() + "/000002.log") == all);
  EXPECT_EQ(disk.ended_waits, 1);
}

TEST_F(RetryingFileSystemTest, TheInfoLogIsDroppedRatherThanWaitedFor) {
  SmallDisk disk(dir.path(), 100);
  disk.on_wait = [&] { FAIL() << "waited"; };
  auto file = open(disk, "LOG");
  ASSERT_TRUE(file->Append(std::string(300, 'x')).ok());
  ASSERT_TRUE(file->Append(std::string(300, 'x')).ok());
  ASSERT_TRUE(file->Close().ok());
  EXPECT_EQ(content_of(dir.path() + "/LOG").size(), 100u);
}

TEST_F(RetryingFileSystemTest, AReopenedLogIsCutAndGoesOnAtItsEnd) {
  SmallDisk disk(dir.path(), 100000);
  auto file = open(disk, "000003.log");
  ASSERT_TRUE(file->Append("whole torn").ok());
  ASSERT_TRUE(file->Close().ok());
  const std::string path = dir.path() + "/000003.log";
  ASSERT_TRUE(disk.room->env().ReopenWritableFile(path, &file, rocksdb::EnvOptions()).ok());
  EXPECT_EQ(file->GetFileSize(), 10u);
  ASSERT_TRUE(file->Truncate(6).ok());
  ASSERT_TRUE(file->Append("again").ok());
  ASSERT_TRUE(file->Sync().ok());
  ASSERT_TRUE(file->Close().ok());
  EXPECT_EQ(content_of(path), "whole again");
}

TEST_F(RetryingFileSystemTest, OtherErrorsAreErrors) {
  SmallDisk disk(dir.path(), 100000);
  std::unique_ptr<rocksdb::WritableFile> file;
  const auto status = disk.room->env().NewWritableFile(dir.path() + "/none/000001.log", &file,
                                                       rocksdb::EnvOptions());
  EXPECT_FALSE(status.ok());
  EXPECT_FALSE(status.IsNoSpace());
}

}  // namespace
}  // namespace warren::storage
