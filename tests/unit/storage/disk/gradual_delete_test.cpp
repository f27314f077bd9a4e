#include "storage/disk/gradual_delete.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "tests/unit/storage/fixture.h"

namespace warren::storage {
namespace {

struct GradualDeleteTest : ::testing::Test {
  static constexpr std::size_t large = 9u << 20;
  void create(std::size_t bytes) const { std::ofstream(path) << std::string(bytes, 'x'); }

  TempDir dir;
  const std::string path = dir.path() + "/000007.log";
};

TEST_F(GradualDeleteTest, ALargeFileShrinksBeforeItIsClosed) {
  create(large);
  std::ifstream still_open(path);
  EXPECT_TRUE(delete_gradually(path));
  EXPECT_FALSE(std::filesystem::exists(path));
  EXPECT_EQ(still_open.seekg(0, std::ios::end).tellg(), 1 << 20);
}

TEST_F(GradualDeleteTest, AnotherHardLinkKeepsItsContents) {
  create(large);
  std::filesystem::create_hard_link(path, path + ".copy");
  EXPECT_TRUE(delete_gradually(path));
  EXPECT_FALSE(std::filesystem::exists(path));
  EXPECT_EQ(std::filesystem::file_size(path + ".copy"), large);
}

TEST_F(GradualDeleteTest, AMissingOrSmallFileIsLeftToTheCaller) {
  EXPECT_FALSE(delete_gradually(path));
  create(100);
  EXPECT_FALSE(delete_gradually(path));
  EXPECT_EQ(std::filesystem::file_size(path), 100u);
}

}  // namespace
}  // namespace warren::storage
