#include "broker/bucket/open_bucket.h"

#include "broker/config/settings.h"
#include "tests/unit/broker/bucket/bucket_calls.h"

namespace warren::bucket {
namespace {

Result<std::shared_ptr<Bucket>> open_with(const std::string& url, config::S3Settings s3 = {}) {
  config::Settings settings;
  settings.s3 = std::move(s3);
  return bucket_opener(settings)(url);
}

TEST(OpenBucket, AFolderHasSeveralSpellings) {
  const ScratchFolder scratch;
  const std::string parent = scratch.path;
  ASSERT_TRUE(put(*open_with("file:" + parent + "/my archive").value(), "timelines/a"));
  EXPECT_TRUE(std::filesystem::exists(scratch.path / "my archive/timelines/a"));
  EXPECT_EQ(get(*open_with("file://" + parent + "/my%20archive/").value(), "timelines/a"), "x");
}

TEST(OpenBucket, AnEmptyMountPointTakesNoObjects) {
  const ScratchFolder scratch;
  const std::string mount_point = scratch.path;
  for (const std::string& root : {mount_point, mount_point + "/archive"})
    EXPECT_FALSE(put(*open_with("file:" + root).value(), "a/log/b"));
  EXPECT_TRUE(std::filesystem::is_empty(scratch.path));
}

TEST(OpenBucket, AClaimThatWasLeftOnTheLocalDiskAdmitsOnlyItsOwnTimeline) {
  const ScratchFolder scratch;
  const auto bucket = open_with("file:" + scratch.path.string()).value();
  ASSERT_TRUE(put(*bucket, "timelines/old"));
  EXPECT_TRUE(put(*bucket, "old/log/a"));
  EXPECT_FALSE(put(*bucket, "new/log/a"));
}

TEST(OpenBucket, AFolderInTheDataDirectoryCanBeReadButNotClaimed) {
  const ScratchFolder scratch;
  config::Settings settings;
  settings.data_dir = scratch.path / "data";
  std::filesystem::create_directory(settings.data_dir);
  std::filesystem::create_directory_symlink(settings.data_dir, scratch.path / "link");
  const auto open = [&](const char* folder) {
    return bucket_opener(settings)("file:" + (scratch.path / folder).string()).value();
  };
  for (const char* folder : {"data", "data/archive", "link/archive"}) {
    EXPECT_THAT(error_of(put(*open(folder), "timelines/a")).text, HasSubstr("data directory"));
    EXPECT_TRUE(list(*open(folder)));
  }
  EXPECT_TRUE(std::filesystem::is_empty(settings.data_dir));
  EXPECT_TRUE(put(*open("data-archive"), "timelines/a"));
}

TEST(OpenBucket, RefusesAUrlWithoutRepeatingIt) {
  const std::pair<std::string, const char*> cases[] = {
      {"s3://id:hush@bucket/a", "credentials"},
      {"s3://id:a/hush@bucket", "credentials"},
      {"s3://bucket/a?key=hush", "'?'"},
      {"s3://bucket/a#hush", "'#'"},
      {"s3://bucket/../hush", "'..'"},
      {"s3://bucket//hush", "'//'"},
      {"s3://bucket/hush\n", "control character"},
      {"s3://hush:9000/bucket", "s3.endpoint"},
      {"s3:///hush", "bucket's name"},
      {"s3://../hush", "bucket's name"},
      {"s3://b/hush" + std::string(700, 'a'), "shorten"},
      {"https://id:hush@s3.test/bucket", "s3://BUCKET/PREFIX"},
      {"/hush", "file:/FOLDER"},
      {"", "file:/FOLDER"},
      {"file:hush", "absolute"},
      {"file:/", "absolute"},
      {"file:///", "absolute"},
      {"file://id:hush@host/a", "no host"},
      {"file:/a/../hush", "'..'"},
      {"file:/a/%2e%2e/hush", "'..'"},
      {"file:/hush%00", "control character"},
      {"file:/hush%", "%25"}};
  for (const auto& [url, advice] : cases)
    EXPECT_THAT(error_of(open_with(url)).text, AllOf(HasSubstr(advice), Not(HasSubstr("hush"))))
        << url;
}

TEST(OpenBucket, OnlyS3NeedsValidSettings) {
  EXPECT_THAT(error_of(open_with("s3://bucket")).text, HasSubstr("no credentials"));
  EXPECT_THAT(error_of(open_with("s3://bucket", {.access_key_id = "id"})).text,
              HasSubstr("set both"));
  EXPECT_TRUE(open_with("file:/archive", {.access_key_id = "id"}));
}

}  // namespace
}  // namespace warren::bucket
