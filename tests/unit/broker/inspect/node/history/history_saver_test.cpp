#include "broker/inspect/node/history/history_saver.h"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <fstream>

#include "tests/support/manual_reactor.h"
#include "tests/unit/broker/history/recording.h"

namespace warren::inspect {
namespace {

class HistoryFiles : public testing::Test {
 protected:
  static std::filesystem::path make_root() {
    std::string path = testing::TempDir() + "warren-history-XXXXXX";
    return ::mkdtemp(path.data());
  }
  ~HistoryFiles() override { std::filesystem::remove_all(root_); }

  void record(std::uint32_t periods) {
    for (; periods > 0; --periods) {
      for (history::Recording* node : {&own_, &other_}) {
        node->add(key_of(history::Series::flow), {3});
        node->sample_into(collection_);
      }
      saver_->save(collection_);
      threads_.run();
    }
  }
  // Starts again without a final save, as after a kill.
  history::Collection load() {
    history::Collection loaded;
    saver_.emplace(folder_, threads_, threads_);
    saver_->load([&](history::Archive archive) { loaded.add({{}, std::move(archive)}); }, [] {});
    threads_.run();
    return loaded;
  }
  std::uint32_t samples_after_kill(const history::Recording& node) {
    const history::Collection loaded = load();
    const history::Archive* archive = loaded.find(node.run());
    return archive == nullptr ? 0 : archive->last.value - history::midnight.value + 1;
  }
  std::filesystem::path own_file() const {
    return folder_ / fmt::format("1-1-1-{}.samples", history::midnight);
  }

  const std::filesystem::path root_ = make_root(), folder_ = root_ / "history";
  test::ManualReactor threads_;
  std::optional<HistorySaver> saver_{std::in_place, folder_, threads_, threads_};
  history::Collection collection_;
  history::Recording own_{1, history::midnight}, other_{2, history::midnight};
};

TEST_F(HistoryFiles, AKillLosesNoSavedSample) {
  record(20);
  EXPECT_EQ(samples_after_kill(own_), 20u);
  EXPECT_EQ(samples_after_kill(other_), 20u);
  other_.sample_into(collection_);
  saver_->save_finally(collection_);
  threads_.run();
  EXPECT_EQ(load().find(other_.run())->record(), collection_.find(other_.run())->record());
}

TEST_F(HistoryFiles, ADamagedFileKeepsItsBeginningAndIsRepaired) {
  record(10);
  const auto size = static_cast<std::streamoff>(std::filesystem::file_size(own_file()));
  std::fstream(own_file(), std::ios::in | std::ios::out).seekp(size - 4) << "????";
  EXPECT_EQ(samples_after_kill(own_), 9u);
  record(1);
  EXPECT_EQ(samples_after_kill(own_), 11u);
}

TEST_F(HistoryFiles, FilesWithoutAnIntactRecordAreDeleted) {
  record(1);
  std::filesystem::resize_file(own_file(), 5);
  std::ofstream(folder_ / "empty.samples").flush();
  std::ofstream(folder_ / "left.samples.new") << "x";
  std::filesystem::create_directory(folder_ / "folder.samples");
  EXPECT_EQ(load().archives().size(), 1u);
  EXPECT_EQ(std::distance(std::filesystem::directory_iterator(folder_), {}), 1);
}

TEST_F(HistoryFiles, EverythingIsWrittenOnceWritingWorksAgain) {
  std::ofstream(folder_) << "not a folder";
  record(3);
  std::filesystem::remove(folder_);
  record(history::minute);
  EXPECT_EQ(samples_after_kill(own_), 3 + history::minute);
}

TEST_F(HistoryFiles, FilesShrinkAndVanishWithTheirArchives) {
  record(1000);
  const std::uint64_t before = std::filesystem::file_size(own_file());
  collection_.trim(history::midnight.next(2 * history::day));
  saver_->save(collection_);
  threads_.run();
  EXPECT_LT(std::filesystem::file_size(own_file()), before / 10);
  collection_.trim(history::midnight.next(2 * history::week));
  saver_->save(collection_);
  threads_.run();
  EXPECT_TRUE(std::filesystem::is_empty(folder_));
}

}  // namespace
}  // namespace warren::inspect
