#include "broker/node/restore/store_writer.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <future>
#include <optional>
#include <string>

namespace warren {
namespace {

class RestoredStore : public testing::Test {
 protected:
  static constexpr raft::GroupId aged{1}, young{2}, resting{3};
  static constexpr raft::MemberId member{4, 5, 6};

  struct OpenStore {
    explicit OpenStore(const std::string& path)
        : database(storage::Database::open(path, {}).value()) {}
    const std::unique_ptr<storage::Database> database;
    storage::Committer committer{*database};
    storage::ReadPool pool{*database};
  };

  RestoredStore() {
    for (const raft::GroupId group : {aged, young, resting})
      writer->create(group, member);
  }
  ~RestoredStore() override {
    writer.reset();
    store.reset();
    std::filesystem::remove_all(path);
  }

  static raft::Entry entry(std::uint64_t term, std::uint64_t index, std::size_t bytes = 600) {
    return {raft::Term(term), raft::Index(index), raft::EntryKind::command,
            std::make_shared<const std::string>(bytes, static_cast<char>('a' + index % 26))};
  }
  static raft::SnapshotMeta state_at(std::uint64_t term, std::uint64_t index) {
    return {raft::Index(index), raft::Term(term), {.voters = {member}}};
  }

  const std::string path = testing::TempDir() + "restored-" + std::to_string(::getpid());
  std::optional<OpenStore> store{std::in_place, path};
  std::optional<StoreWriter> writer{std::in_place, *store->database, store->committer, store->pool};
};

TEST_F(RestoredStore, InterleavedGroupsAreLoadedWithTheirEntriesCommitted) {
  writer->put_parts(aged, {{"a", "1"}});
  writer->append(young, {entry(1, 1), entry(1, 2)});
  writer->put_parts(resting, {{"r", "3"}});
  writer->put_parts(aged, {{"b", "2"}});
  writer->put_stored(aged, {entry(1, 3)});
  writer->commit_state(resting, state_at(4, 50));
  writer->put_stored(aged, {entry(2, 7)});
  writer->commit_state(aged, state_at(2, 9));
  writer->append(aged, {entry(2, 10)});
  writer->append(young, {entry(1, 3)});
  writer->append(aged, {entry(3, 11)});
  writer->finish();
  writer.reset();
  store.emplace(path);

  storage::GroupLog log(*store->database, store->committer, store->pool, nullptr, nullptr);
  for (const auto& [group, term, last] :
       {std::tuple(aged, 3U, 11U), {young, 1, 3}, {resting, 4, 50}}) {
    const raft::StoredGroup stored = log.load(group).value();
    EXPECT_EQ(stored.self, member);
    EXPECT_EQ(stored.last, raft::Index(last));
    EXPECT_EQ(stored.hard_state, (raft::HardState{raft::Term(term), {}, raft::Index(last)}));
    EXPECT_EQ(stored.snapshot.has_value(), group != young);
    EXPECT_FALSE(stored.abstain);
  }
  EXPECT_EQ(log.first(aged), raft::Index(10));
  for (const std::uint64_t index : {3U, 7U, 10U})
    EXPECT_EQ(log.read_entry(aged, raft::Index(index)).entry.value().bytes(),
              entry(1, index).bytes());
  EXPECT_EQ(storage::SnapshotReader::open(*store->database, aged)->next_parts(1000),
            (std::vector<storage::SnapshotPart>{{"a", "1"}, {"b", "2"}}));
}

TEST_F(RestoredStore, ACallWaitsWhileTheDiskIsAWindowBehind) {
  constexpr std::size_t entry_bytes = 1u << 20, window = StoreWriter::window_bytes / entry_bytes;
  std::promise<void> resume;
  store->committer.submit(
      {.fill = [stalled = resume.get_future().share()](auto&) { stalled.wait(); }});
  for (std::uint64_t index = 1; index < window; ++index)
    writer->append(young, {entry(1, index, entry_bytes)});
  auto last = std::async(std::launch::async,
                         [&] { writer->put_stored(aged, {entry(1, 1, 2 * entry_bytes)}); });
  EXPECT_EQ(last.wait_for(std::chrono::milliseconds(100)), std::future_status::timeout);
  resume.set_value();
  last.get();
}

TEST_F(RestoredStore, WrittenEntriesLeaveTheMemory) {
  std::vector<std::weak_ptr<const std::string>> written;
  for (std::uint64_t index = 1; index <= 40; ++index) {
    raft::Entry one = entry(1, index, 1u << 20);
    written.push_back(one.data);
    writer->append(young, {std::move(one)});
  }
  EXPECT_TRUE(written.front().expired());
}

}  // namespace
}  // namespace warren
