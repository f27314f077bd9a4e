#include "storage/closed_store.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <ios>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "raft/configuration.h"
#include "raft/types.h"
#include "storage/snapshot_store.h"
#include "tests/unit/storage/fixture.h"

namespace warren::storage {
namespace {

class ClosedStore : public testing::Test {
 protected:
  void SetUp() override { store_->log->create(group_one, self_member); }

  void append(std::uint64_t index, const raft::Configuration& configuration) {
    raft::GroupWrite write = append_write(1, index, index + 1);
    write.entries[0].kind = raft::EntryKind::configuration;
    write.entries[0].data =
        std::make_shared<const std::string>(raft::encode_configuration(configuration));
    store_->write({write});
    store_->wait_written();
  }

  void snapshot(std::uint64_t index, const raft::Configuration& configuration) {
    SnapshotWriter writer(*store_->database, *store_->committer, store_->mailbox.post(), group_one);
    bool done = false;
    writer.commit({raft::Index(index), raft::Term(1), configuration}, [&] { done = true; });
    store_->mailbox.pump_until([&] { return done; });
  }

  auto files() const {
    std::map<std::string, std::pair<std::uintmax_t, std::filesystem::file_time_type>> found;
    for (const auto& file : std::filesystem::directory_iterator(dir_.path()))
      found[file.path()] = {file.file_size(), file.last_write_time()};
    return found;
  }

  const raft::Configuration alone_{{self_member}, {}}, joined_{{self_member}, {{2, 78, 6}}};
  TempDir dir_;
  std::unique_ptr<TestStore> store_ = std::make_unique<TestStore>(dir_.path());
};

TEST_F(ClosedStore, HasTheLatestConfigurationOfTheSnapshotAndTheLog) {
  append(1, alone_);
  snapshot(2, joined_);
  EXPECT_EQ(peek_configuration(dir_.path(), group_one).value(), joined_);
  append(3, alone_);
  store_.reset();
  EXPECT_EQ(peek_configuration(dir_.path(), group_one).value(), alone_);
  EXPECT_EQ(peek_configuration(dir_.path(), raft::GroupId(0)).value(), std::nullopt);
}

TEST_F(ClosedStore, IsReadWithoutAChangeEvenIfItsLastWriteIsTorn) {
  append(1, joined_);
  store_.reset();
  for (const auto& [path, facts] : files())
    if (path.ends_with(".log")) std::ofstream(path, std::ios::app) << "the start of a record";
  const auto before = files();
  EXPECT_EQ(peek_store_version(dir_.path()).value(), 1U);
  EXPECT_EQ(peek_configuration(dir_.path(), group_one).value(), joined_);
  EXPECT_EQ(files(), before);
}

TEST_F(ClosedStore, IsReadFromSeveralWriteAheadLogs) {
  append(1, alone_);
  ASSERT_TRUE(store_->database->db().Flush({}, store_->database->state()).ok());
  append(3, joined_);
  ASSERT_TRUE(store_->database->db().SyncWAL().ok());
  store_.reset();
  EXPECT_EQ(peek_configuration(dir_.path(), group_one).value(), joined_);
}

TEST_F(ClosedStore, IsNotMistakenForAnEmptyOneIfItIsDamaged) {
  append(1, joined_);
  store_.reset();
  std::ofstream(dir_.path() + "/CURRENT") << "MANIFEST-999999\n";
  EXPECT_FALSE(peek_configuration(dir_.path(), group_one).has_value());
  std::ofstream(dir_.path() + "/warren-store") << "damaged";
  EXPECT_FALSE(peek_store_version(dir_.path()).has_value());
  std::filesystem::remove(dir_.path() + "/warren-store");
  EXPECT_FALSE(peek_store_version(dir_.path()).has_value());
}

TEST_F(ClosedStore, IsNotCreatedIfItIsMissing) {
  const std::string missing = dir_.path() + "/missing";
  EXPECT_EQ(peek_store_version(missing).value(), std::nullopt);
  EXPECT_FALSE(peek_configuration(missing, group_one).has_value());
  EXPECT_FALSE(std::filesystem::exists(missing));
}

}  // namespace
}  // namespace warren::storage
