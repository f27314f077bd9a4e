#include "broker/ctl/backup/folder.h"

#include <gtest/gtest.h>

#include <cstdlib>

#include "broker/ctl/backup/content_store.h"
#include "broker/ctl/backup/omissions.h"

namespace warren::ctl::backup {
namespace {

class BackupFolder : public testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(mkdtemp(path.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(path); }

  static MessageId id(std::uint64_t entry) { return {EntryIndex(entry), Slot(0)}; }

  // Takes a backup with one new data file, and returns that file.
  Path take(const std::string& cluster, std::size_t keep, bool is_complete = true) {
    auto folder = Folder::open_to_write(path);
    ContentStore store(folder.value().data(), cluster + "-1-");
    EXPECT_TRUE(store.load_existing());
    EXPECT_TRUE(store.add(id(1), "content"));
    EXPECT_TRUE(store.flush());
    const std::string file = store.file_name(store.find(id(1)).value()->file);
    boost::json::object index = folder->write("1-queues.index", "records").value(), manifest;
    index["data"].emplace_array().emplace_back(file);
    manifest["cluster_id"] = cluster;
    manifest["indexes"].emplace_array().push_back(index);
    if (!is_complete) add_omissions(manifest, {{7, "a message"}});
    EXPECT_TRUE(folder->commit(manifest));
    EXPECT_TRUE(folder->prune(cluster, keep));
    return folder->data() / file;
  }

  // Returns the backup's name, or the error.
  std::string choice_for(const std::string& cluster) const {
    const auto choice = Folder::open_to_read(path).value().choose_backup(cluster);
    return choice ? choice->backup : choice.error().text;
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

TEST_F(BackupFolder, AnIncompleteBackupDisplacesOnlyIncompleteOnes) {
  const Path oldest = take("a", 2), complete = take("a", 2), incomplete = take("a", 1, false);
  take("a", 1, false);
  EXPECT_TRUE(std::filesystem::exists(oldest) && std::filesystem::exists(complete));
  EXPECT_FALSE(std::filesystem::exists(incomplete));
  EXPECT_TRUE(choice_for("a").starts_with("0000002"));
  take("a", 2);
  EXPECT_TRUE(std::filesystem::exists(complete)) << "the incomplete one does not count";
  take("a", 2);
  EXPECT_EQ(Folder::open_to_read(path).value().backups().size(), 2u);
}

TEST_F(BackupFolder, ARestoreChoosesAnotherClustersBackupOnlyIfThereAreNoOthers) {
  take("a", 9);
  EXPECT_TRUE(choice_for("new").starts_with("0000001"));
  take("b", 9);
  take("c", 9, false);
  take("b", 9);
  EXPECT_TRUE(choice_for("a").starts_with("0000001"));
  EXPECT_TRUE(choice_for("b").starts_with("0000004"));
  EXPECT_TRUE(choice_for("c").starts_with("0000003")) << "its own, although it is incomplete";
  const std::string refusal = choice_for("new");
  for (const char* part : {"--backup", "0000001-", "0000003-", "0000004-"})
    EXPECT_TRUE(refusal.contains(part)) << refusal;
}

TEST_F(BackupFolder, ARestoreDoesNotIgnoreADamagedBackupThatMayBeTheNewest) {
  take("a", 9);
  take("a", 9);
  take("b", 9);
  const std::string second = Folder::open_to_read(path).value().backups()[1];
  ASSERT_TRUE(write_whole(Path(path) / second / "manifest.json", "{}"));
  EXPECT_TRUE(choice_for("a").contains("is damaged"));
  EXPECT_TRUE(choice_for("b").starts_with("0000003"));
}

TEST_F(BackupFolder, ARestoreTakesNoOtherClustersBackupWhileOneIsUnreadable) {
  take("a", 9);
  take("b", 9);
  const std::string first = Folder::open_to_read(path).value().backups()[0];
  ASSERT_TRUE(write_whole(Path(path) / first / "manifest.json", "{}"));
  const std::string refusal = choice_for("a");
  for (const char* part : {"is damaged", "--backup", "0000002-"})
    EXPECT_TRUE(refusal.contains(part)) << refusal;
  EXPECT_TRUE(choice_for("b").starts_with("0000002"));
}

TEST_F(BackupFolder, StartingAfreshDeletesOnlyWhatNoBackupCanNeed) {
  const Path used = take("a", 1);
  const auto add_file = [](const Folder& folder) {
    ContentStore store(folder.data(), "b-1-");
    EXPECT_TRUE(store.load_existing() && store.add(id(1), "unused") && store.flush());
  };
  const auto count_files = [&] { return names_in(used.parent_path()).value().size(); };
  add_file(Folder::open_to_write(path).value());
  EXPECT_TRUE(Folder::open_to_write(path).value().start_afresh().value());
  EXPECT_EQ(count_files(), 1u);

  auto folder = Folder::open_to_write(path);
  ASSERT_TRUE(write_whole(Path(path) / folder.value().backups()[0] / "manifest.json", "{}"));
  add_file(*folder);
  EXPECT_FALSE(folder->start_afresh().value());
  EXPECT_EQ(count_files(), 1u);
  EXPECT_TRUE(std::filesystem::exists(used));
}

TEST_F(BackupFolder, MoreContentsThanTheCacheHoldsAreFound) {
  constexpr std::uint64_t count = 300'007;
  ContentStore store(path, "a-1-");
  for (std::uint64_t entry = 0; entry < count; ++entry)
    ASSERT_TRUE(store.add(id(2 * entry), std::to_string(entry)));
  ASSERT_TRUE(store.flush());
  for (std::uint64_t at = 0; at < 10 * count; at += 1023) {
    ASSERT_EQ(store.read(id(at % count * 2)).value(), std::to_string(at % count));
    ASSERT_FALSE(store.find(id(at % count * 2 + 1)).value());
  }
}

TEST_F(BackupFolder, TheNewestCopyOfAContentIsUsedAndSparseFilesAreNot) {
  ContentStore written(path, "a-1-"), store(path, "a-1-");
  for (std::uint64_t entry = 1; entry <= 5; ++entry)
    ASSERT_TRUE(written.add(id(entry), "old"));
  ASSERT_TRUE(written.flush());
  ASSERT_TRUE(written.add(id(2), "new"));
  ASSERT_TRUE(written.flush());
  ASSERT_TRUE(store.load_existing());
  EXPECT_EQ(store.read(id(1)).value(), "old");
  EXPECT_EQ(store.read(id(2)).value(), "new");
  EXPECT_TRUE(store.mark_live(id(1)).value() && store.mark_live(id(2)).value());
  store.reuse_through(id(2));
  EXPECT_FALSE(store.find(id(1)).value());
  EXPECT_EQ(store.read(id(2)).value(), "new");
  ASSERT_TRUE(store.reinstate(id(1)));
  EXPECT_EQ(store.read(id(1)).value(), "old");
  EXPECT_FALSE(store.find(id(3)).value()) << "after a rollback, this id may get another content";
}

TEST_F(BackupFolder, ContentsAreReadInAnyOrderAcrossFiles) {
  constexpr std::uint64_t count = 401;
  const auto content = [](std::uint64_t entry) {
    return std::string(entry == 50 ? 100'000 : entry * 7 % 2000 + 1, static_cast<char>(entry));
  };
  ContentStore store(path, "a-1-");
  for (std::uint64_t entry = 0; entry < count; ++entry) {
    ASSERT_TRUE(store.add(id(entry), content(entry)));
    if (entry % 200 == 0) ASSERT_TRUE(store.flush());
  }
  for (const std::uint64_t step : {1u, 3u, 37u, 400u})
    for (std::uint64_t at = 0; at < count * step; at += step)
      ASSERT_TRUE(store.read(id(at % count)).value() == content(at % count)) << step << " " << at;
}

}  // namespace
}  // namespace warren::ctl::backup
