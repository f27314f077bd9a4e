#include "broker/bucket/credentials.h"

#include <fstream>

#include "tests/unit/broker/bucket/bucket_calls.h"

namespace warren::bucket {
namespace {

struct CredentialsTest : testing::Test {
  Result<Credentials> saved_as(const std::string& text, const std::string& profile = "") const {
    std::ofstream(path) << text;
    return read_credentials({.credentials_file = path, .profile = profile});
  }

  ScratchFolder scratch;
  std::string path = scratch.path / "credentials";
};

TEST_F(CredentialsTest, ReadsTheFileAsPeopleSaveIt) {
  const std::string plain = "[default]\naws_access_key_id=id\naws_secret_access_key=k/+#=\n";
  std::string utf16 = "\xff\xfe";
  for (const char c : plain)
    utf16.append({c, '\0'});
  for (const std::string& text : std::vector<std::string>{
           plain, utf16,
           "\xef\xbb\xbf[default]\r\naws_access_key_id = id\r\naws_secret_access_key = k/+#=\r\n",
           "AWS_ACCESS_KEY_ID=\"id\"\nAWS_SECRET_ACCESS_KEY='k/+#=' # rotated",
           "[ default ] ; main\n\taws_access_key_id: id ; new\n# aws_access_key_id = old\n"
           "  aws_secret_access_key = k/+#=\t# new\nregion = x\n[other]\naws_session_token = t"})
    EXPECT_EQ(saved_as(text), (Credentials{"id", "k/+#=", ""})) << text;
}

TEST_F(CredentialsTest, TakesOnlyTheNamedProfile) {
  const std::string text =
      "[default]\naws_access_key_id = a\naws_secret_access_key = b\naws_session_token = c\n"
      "[one]\naws_access_key_id = d\naws_secret_access_key = e\n"
      "[profile two]\naws_access_key_id = f\naws_secret_access_key = g\naws_session_token = h=\n"
      "[half]\naws_secret_access_key = hush\n";
  EXPECT_EQ(saved_as(text, "one"), (Credentials{"d", "e", ""}));
  EXPECT_EQ(saved_as(text, "two"), (Credentials{"f", "g", "h="}));
  EXPECT_THAT(error_of(saved_as(text, "half")).text,
              AllOf(HasSubstr(path), HasSubstr("under [half]"), Not(HasSubstr("hush"))));
}

TEST_F(CredentialsTest, FollowsTheSwapOfASymbolicLink) {
  namespace fs = std::filesystem;
  fs::create_symlink("..data/credentials", path);
  EXPECT_THAT(error_of(read_credentials({.credentials_file = path})).text,
              HasSubstr("cannot be read"));
  for (const std::string version : {"1", "2"}) {
    fs::create_directory(scratch.path / version);
    std::ofstream(scratch.path / version / "credentials")
        << "aws_access_key_id = id\naws_secret_access_key = " << version;
    fs::create_directory_symlink(version, scratch.path / "..data_tmp");
    fs::rename(scratch.path / "..data_tmp", scratch.path / "..data");
    EXPECT_EQ(read_credentials({.credentials_file = path}), (Credentials{"id", version, ""}));
  }
}

}  // namespace
}  // namespace warren::bucket
