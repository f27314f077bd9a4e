#include "broker/bucket/folder_bucket.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <thread>

#include "tests/unit/broker/bucket/bucket_calls.h"

namespace warren::bucket {
namespace {

namespace fs = std::filesystem;

struct FolderBucketTest : testing::Test {
  ScratchFolder scratch;
  fs::path root = scratch.path / "archive";
  PooledBucket bucket{"file:archive", std::make_shared<FolderBucket>(root)};
};

TEST_F(FolderBucketTest, ReturnsWhatWasWrittenAndHidesItFromOthers) {
  const std::string bytes = std::string(5 << 20, 'a') + '\0' + "end";
  ASSERT_TRUE(put(bucket, "a/b/c", bytes));
  ASSERT_TRUE(put(bucket, "empty", ""));
  EXPECT_TRUE(get(bucket, "a/b/c") == bytes);
  EXPECT_EQ(get(bucket, "empty"), "");
  EXPECT_EQ(list(bucket).value().objects.at(0).bytes, bytes.size());
  for (const char* name : {"", "a", "a/b/c"})
    EXPECT_EQ(fs::status(root / name).permissions() & fs::perms::others_all, fs::perms::none);
  for (const char* name : {"none", "a/b", "a/b/c/d"})
    EXPECT_EQ(error_of(get(bucket, name)).code, ReplyCode::not_found) << name;
}

TEST_F(FolderBucketTest, ReadingAMissingRootFindsNothingAndCreatesNothing) {
  EXPECT_THAT(names_in(list(bucket)), IsEmpty());
  EXPECT_EQ(error_of(get(bucket, "a")).code, ReplyCode::not_found);
  EXPECT_FALSE(fs::exists(root));
}

TEST_F(FolderBucketTest, AMissingParentIsNotAnEmptyBucket) {
  PooledBucket unmounted("file:unmounted", std::make_shared<FolderBucket>(root / "deeper"));
  for (const Error& error :
       {error_of(put(unmounted, "a")), error_of(get(unmounted, "a")), error_of(list(unmounted)),
        error_of(remove_objects(unmounted, {"a"}))}) {
    EXPECT_EQ(error.code, ReplyCode::resource_error);
    EXPECT_THAT(error.text, AllOf(HasSubstr(root.string()), HasSubstr("mount")));
  }
  EXPECT_FALSE(fs::exists(root));
}

TEST_F(FolderBucketTest, ListsInTheByteOrderOfFullNames) {
  const std::vector<std::string> all = {"a-1", "a.x/y", "a/b", "a/c/d", "a/c0", "a0", "b", "é"};
  for (const std::string& name : all)
    ASSERT_TRUE(put(bucket, name));
  fs::create_directory_symlink(root, root / "loop");
  std::vector<std::string> bounds = {"", "a", "a/", "a/c", "a/c/", "a/c/e", "z"};
  bounds.insert(bounds.end(), all.begin(), all.end());
  for (const std::string& prefix : bounds)
    for (const std::string& after : bounds) {
      std::vector<std::string> expected = all;
      std::erase_if(expected,
                    [&](auto& name) { return !name.starts_with(prefix) || name <= after; });
      EXPECT_EQ(names_in(list(bucket, prefix, after)), expected) << prefix << " after " << after;
    }
}

TEST_F(FolderBucketTest, APageHasAThousandObjects) {
  for (int i = 0; i <= 1000; ++i) {
    fs::create_directories(root / fmt::format("{:02}", i / 100));
    std::ofstream(root / fmt::format("{:02}/{:02}", i / 100, i % 100)) << i;
  }
  const Page first = list(bucket).value(), rest = list(bucket, "", "00/00").value();
  EXPECT_EQ(first.objects.size(), 1000u);
  EXPECT_FALSE(first.is_last);
  EXPECT_EQ(rest.objects.back().name, "10/00");
  EXPECT_TRUE(rest.is_last);
}

TEST_F(FolderBucketTest, OnlyAWriterRemovesStaleTemporaryFiles) {
  const fs::path folder = root / ".warren-tmp";
  fs::create_directories(folder);
  std::ofstream(folder / "old.tmp") << "x";
  std::ofstream(folder / "new.tmp") << "x";
  fs::last_write_time(folder / "old.tmp", fs::file_time_type::clock::now() - std::chrono::hours(2));
  EXPECT_THAT(names_in(list(bucket)), IsEmpty());
  EXPECT_TRUE(fs::exists(folder / "old.tmp"));
  ASSERT_TRUE(put(bucket, "a"));
  EXPECT_FALSE(fs::exists(folder / "old.tmp"));
  EXPECT_TRUE(fs::exists(folder / "new.tmp"));
}

TEST_F(FolderBucketTest, AFailedPutLeavesNoFile) {
  ASSERT_TRUE(put(bucket, "a"));
  EXPECT_THAT(error_of(put(bucket, "a/b")).text, HasSubstr("cannot write file:archive/a/b: "));
  EXPECT_TRUE(fs::is_empty(root / ".warren-tmp"));
}

TEST_F(FolderBucketTest, RemovesFoldersThatBecomeEmpty) {
  for (const char* name : {"a/b/c", "a/d/e", "f/g/h"})
    ASSERT_TRUE(put(bucket, name));
  ASSERT_TRUE(remove_objects(bucket, {"a/b/c", "f/g/h", "none/none"}));
  EXPECT_THAT(names_in(list(bucket)), ElementsAre("a/d/e"));
  EXPECT_FALSE(fs::exists(root / "a/b"));
  EXPECT_FALSE(fs::exists(root / "f"));
}

TEST_F(FolderBucketTest, RemovingFoldersDoesNotBreakAConcurrentPut) {
  const auto churn = [this](const std::string& name) {
    for (int i = 0; i < 50; ++i) {
      ASSERT_EQ(error_of(put(bucket, name)).text, "");
      ASSERT_EQ(get(bucket, name), "x");
      ASSERT_EQ(error_of(remove_objects(bucket, {name})).text, "");
    }
  };
  const std::jthread first(churn, "a/b/c/1"), second(churn, "a/b/c/2"), third(churn, "a/b/d/3");
}

TEST_F(FolderBucketTest, NoNameLeadsOutOfTheRoot) {
  std::ofstream(scratch.path / "outside") << "x";
  ASSERT_TRUE(put(bucket, "a"));
  for (const std::string& name : {std::string("../outside"), (scratch.path / "outside").string(),
                                  std::string("a\0b", 3), std::string()}) {
    EXPECT_EQ(error_of(put(bucket, name)).code, ReplyCode::precondition_failed);
    EXPECT_EQ(error_of(get(bucket, name)).code, ReplyCode::precondition_failed);
    EXPECT_EQ(error_of(remove_objects(bucket, {name})).code, ReplyCode::precondition_failed);
  }
  EXPECT_THAT(names_in(list(bucket, "../")), IsEmpty());
}

TEST_F(FolderBucketTest, RefusesWhatExceedsTheLimits) {
  ASSERT_TRUE(put(bucket, "a"));
  fs::resize_file(root / "a", max_object_bytes + 1);
  EXPECT_THAT(error_of(get(bucket, "a")).text, HasSubstr("too large"));
  EXPECT_EQ(error_of(remove_objects(bucket, std::vector<std::string>(1001, "a"))).code,
            ReplyCode::content_too_large);
}

}  // namespace
}  // namespace warren::bucket
