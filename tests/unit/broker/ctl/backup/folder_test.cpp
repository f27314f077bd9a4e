#include "broker/ctl/backup/folder.h"

#include <gtest/gtest.h>

#include <cstdlib>

#include "broker/ctl/backup/content_store.h"

namespace warren::ctl::backup {
namespace {

class BackupFolder : public testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(mkdtemp(path.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(path); }

  static MessageId id(std::uint64_t entry) { return {EntryIndex(entry), Slot(0)}; }

  // Takes a backup with one new data file, and returns that file.
  Path take(const std::string& cluster, std::size_t keep) {
    auto folder = Folder::open_to_write(path);
    ContentStore store(folder.value().data(), cluster + "-1-");
    EXPECT_TRUE(store.load_existing());
    store.add(id(1), "content");
    EXPECT_TRUE(store.flush());
    const std::string file = store.file_name(store.find(id(1))->file);
    boost::json::object index = folder->write("1-queues.index", "records").value(), manifest;
    index["data"].emplace_array().emplace_back(file);
    manifest["cluster_id"] = cluster;
    manifest["indexes"].emplace_array().push_back(index);
    EXPECT_TRUE(folder->commit(manifest));
    EXPECT_TRUE(folder->prune(cluster, keep));
    return folder->data() / file;
  }

  std::string path = testing::TempDir() + "backup-XXXXXX";
};

TEST_F(BackupFolder, AnUnfinishedBackupLocksTheFolderAndIsNotListed) {
  {
    const auto folder = Folder::open_to_write(path);
    ASSERT_TRUE(folder.value().write("definitions.json", "{}"));
    EXPECT_FALSE(Folder::open_to_write(path));
  }
  EXPECT_FALSE(Folder::open_to_read(path));
  take("a", 1);
  EXPECT_EQ(Folder::open_to_read(path).value().backups().size(), 1u);
}

TEST_F(BackupFolder, PruningKeepsTheBackupsOfOtherClusters) {
  const Path other = take("a", 1), oldest = take("b", 2), older = take("b", 2);
  take("b", 2);
  EXPECT_EQ(Folder::open_to_read(path).value().backups().size(), 3u);
  EXPECT_TRUE(std::filesystem::exists(other));
  EXPECT_FALSE(std::filesystem::exists(oldest));
  EXPECT_TRUE(std::filesystem::exists(older));
}

TEST_F(BackupFolder, NothingIsPrunedWhileAManifestIsDamaged) {
  const Path file = take("a", 1);
  auto folder = Folder::open_to_write(path);
  ASSERT_TRUE(write_whole(Path(path) / folder.value().backups()[0] / "manifest.json", "{}"));
  EXPECT_FALSE(folder->prune("a", 1));
  EXPECT_TRUE(std::filesystem::exists(file));
}

TEST_F(BackupFolder, TheNewestCopyOfAContentIsUsedAndSparseFilesAreNot) {
  ContentStore written(path, "a-1-"), store(path, "a-1-");
  for (std::uint64_t entry = 1; entry <= 5; ++entry)
    written.add(id(entry), "old");
  ASSERT_TRUE(written.flush());
  written.add(id(2), "new");
  ASSERT_TRUE(written.flush());
  ASSERT_TRUE(store.load_existing());
  EXPECT_EQ(store.read(id(1)).value(), "old");
  EXPECT_EQ(store.read(id(2)).value(), "new");
  store.keep_only(std::vector{id(1), id(2)});
  EXPECT_EQ(store.find(id(1)), nullptr);
  EXPECT_EQ(store.read(id(2)).value(), "new");
}

TEST_F(BackupFolder, ContentsAreReadInAnyOrderAcrossFiles) {
  constexpr std::uint64_t count = 401;
  const auto content = [](std::uint64_t entry) {
    return std::string(entry == 50 ? 100'000 : entry * 7 % 2000 + 1, static_cast<char>(entry));
  };
  ContentStore store(path, "a-1-");
  for (std::uint64_t entry = 0; entry < count; ++entry) {
    store.add(id(entry), content(entry));
    if (entry % 200 == 0) ASSERT_TRUE(store.flush());
  }
  for (const std::uint64_t step : {1u, 3u, 37u, 400u})
    for (std::uint64_t at = 0; at < count * step; at += step)
      ASSERT_TRUE(store.read(id(at % count)).value() == content(at % count)) << step << " " << at;
}

}  // namespace
}  // namespace warren::ctl::backup
