#include "broker/runtime/limits/memory_limit.h"

#include <gtest/gtest.h>

#include <fstream>
#include <string>

namespace warren::runtime {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t mebibyte = 1u << 20;

// Simulates a machine's /proc and /sys with test files.
class MemoryLimit : public ::testing::Test {
 protected:
  MemoryLimit() {
    std::string pattern = (fs::temp_directory_path() / "memory_limit.XXXXXX").string();
    root = ::mkdtemp(pattern.data());
  }
  ~MemoryLimit() override { fs::remove_all(root); }

  void write(const std::string& path, const std::string& text) const {
    fs::create_directories((root / path).parent_path());
    std::ofstream(root / path) << text << '\n';
  }
  void limit(const std::string& path, std::uint64_t mebibytes) const {
    write(path, std::to_string(mebibytes * mebibyte));
  }
  std::uint64_t found() const { return control_group_memory_limit(root).value_or(0) / mebibyte; }

  fs::path root;
};

constexpr const char* version2_mount =
    "42 32 0:39 / /sys/fs/cgroup rw,relatime - cgroup2 cgroup2 rw";
constexpr const char* version1_mount =
    "36 32 0:33 / /sys/fs/cgroup/memory rw shared:9 - cgroup cgroup rw,memory";

TEST_F(MemoryLimit, IsNoneWithoutControlGroups) {
  EXPECT_FALSE(control_group_memory_limit(root));
  write("proc/self/cgroup", "0::/");
  write("proc/self/mountinfo", version2_mount);
  EXPECT_FALSE(control_group_memory_limit(root));
}

TEST_F(MemoryLimit, OfAServiceIsSystemdsMemoryMax) {
  write("proc/self/cgroup", "0::/system.slice/warren.service");
  write("proc/self/mountinfo", version2_mount);
  write("sys/fs/cgroup/system.slice/memory.max", "max");
  limit("sys/fs/cgroup/system.slice/warren.service/memory.max", 700);
  EXPECT_EQ(found(), 700u);
  limit("sys/fs/cgroup/system.slice/warren.service/memory.high", 600);
  EXPECT_EQ(found(), 600u) << "above it the process is slowed down until it gives memory back";
}

TEST_F(MemoryLimit, IncludesTheSocketsOfALimitedGroup) {
  write("proc/self/cgroup", "0::/a");
  write("proc/self/mountinfo", version2_mount);
  write("sys/fs/cgroup/a/memory.stat", "anon 1\nsock 4096\nshmem 2");
  EXPECT_EQ(socket_memory_bytes(socket_memory_file(root)), 0u);
  limit("sys/fs/cgroup/a/memory.max", 300);
  EXPECT_EQ(socket_memory_bytes(socket_memory_file(root)), 4096u);
}

TEST_F(MemoryLimit, IsTheLowestOfAllGroupsAbove) {
  write("proc/self/cgroup", "0::/a/b/c");
  write("proc/self/mountinfo", version2_mount);
  limit("sys/fs/cgroup/a/memory.max", 300);
  limit("sys/fs/cgroup/a/b/memory.max", 900);
  write("sys/fs/cgroup/a/b/c/memory.max", "max");
  limit("sys/fs/cgroup/a/other/memory.max", 100);
  EXPECT_EQ(found(), 300u);
}

TEST_F(MemoryLimit, OfVersion1CountsWhereBothAreMounted) {
  write("proc/self/cgroup", "4:cpu,memory:/a/b\n1:name=systemd:/\n0::/");
  write("proc/self/mountinfo", std::string(version1_mount) +
                                   "\n42 32 0:39 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw");
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712");
  write("sys/fs/cgroup/memory/a/b/memory.limit_in_bytes", "9223372036854771712");
  EXPECT_FALSE(control_group_memory_limit(root));
  limit("sys/fs/cgroup/memory/a/memory.limit_in_bytes", 400);
  EXPECT_EQ(found(), 400u);
}

TEST_F(MemoryLimit, OfAContainerIsFoundWhereItsGroupIsMounted) {
  write("proc/self/cgroup", "4:memory:/docker/1234");
  write("proc/self/mountinfo",
        "36 32 0:33 /docker/1234 /mnt/control\\040groups ro - cgroup cgroup rw,memory");
  limit("mnt/control groups/memory.limit_in_bytes", 500);
  EXPECT_EQ(found(), 500u);
  write("mnt/control groups/memory.stat",
        "cache 1\nhierarchical_memory_limit " + std::to_string(200 * mebibyte));
  EXPECT_EQ(found(), 200u) << "of a group above, that the container does not see";
}

TEST_F(MemoryLimit, OfAContainerIsFoundWhereTheHostsNamesAreUnknown) {
  write("proc/self/cgroup", "0::/../../kubepods/pod7/1234");
  write("proc/self/mountinfo", version2_mount);
  limit("sys/fs/cgroup/memory.max", 256);
  EXPECT_EQ(found(), 256u);
  write("proc/self/cgroup", "0::/kubepods/pod77");
  write("proc/self/mountinfo", "42 32 0:39 /kubepods/pod7 /sys/fs/cgroup rw - cgroup2 cgroup2 rw");
  limit("sys/fs/cgroup/7/memory.max", 1);
  EXPECT_EQ(found(), 256u);
}

}  // namespace
}  // namespace warren::runtime
