#include "broker/config/s3_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/base/secrets.h"
#include "broker/config/effective.h"
#include "broker/config/load.h"

namespace warren::config {
namespace {

using testing::HasSubstr;
using testing::Not;

Sources with_aws_variables(std::string file) {
  return {.files = {{"warren.conf", std::move(file)}},
          .environment = {{"AWS_ENDPOINT_URL", "http://all.test"},
                          {"AWS_ENDPOINT_URL_S3", "http://s3.test"},
                          {"AWS_REGION", ""},
                          {"AWS_DEFAULT_REGION", "eu-west-1"},
                          {"AWS_CA_BUNDLE", "/ca.pem"},
                          {"AWS_PROFILE", "archive"},
                          {"AWS_ACCESS_KEY_ID", "id-hush"},
                          {"AWS_SECRET_ACCESS_KEY", "key-hush\n"},
                          {"AWS_SESSION_TOKEN", "token-hush"},
                          {"AWS_SHARED_CREDENTIALS_FILE", "/shared"}}};
}

TEST(S3Settings, FallBackToTheVariablesOfAws) {
  const S3Settings s3 = load(with_aws_variables("")).value().s3;
  EXPECT_EQ(s3.endpoint, "http://s3.test");
  EXPECT_EQ(s3.region, "eu-west-1");
  EXPECT_EQ(s3.cacertfile, "/ca.pem");
  EXPECT_EQ(s3.access_key_id, "id-hush");
  EXPECT_EQ(s3.secret_access_key, "key-hush");
  EXPECT_EQ(s3.session_token, "token-hush");
  EXPECT_EQ(s3.credentials_file, "");
  EXPECT_EQ(load({.environment = {{"AWS_SHARED_CREDENTIALS_FILE", "/f"}}})->s3.credentials_file,
            "/f");
}

TEST(S3Settings, CredentialsComeFromOneSource) {
  const S3Settings keys =
      load(with_aws_variables("s3.access_key_id = a\ns3.secret_access_key = b")).value().s3;
  EXPECT_EQ(keys.access_key_id + keys.secret_access_key + keys.session_token, "ab");
  EXPECT_EQ(keys.credentials_file, "");
  const S3Settings file = load(with_aws_variables("s3.credentials_file = /own")).value().s3;
  EXPECT_EQ(file.credentials_file, "/own");
  EXPECT_EQ(file.profile, "archive");
  EXPECT_EQ(file.access_key_id + file.secret_access_key + file.session_token, "");
}

TEST(S3Settings, MistakesAreRefusedWithoutTheirValues) {
  const std::pair<const char*, const char*> cases[] = {
      {"s3.endpoint = hush.test:9000", "s3.endpoint"},
      {"s3.endpoint = https://id:hush@s3.test", "without credentials"},
      {"s3.endpoint = https://s3.test/?key=hush", "without a query"},
      {"s3.endpoint = https://s3.test/../hush", "s3.endpoint"},
      {"s3.region = hush.test/", "s3.region"},
      {"s3.secret_access_key = hush", "set both or neither"},
      {"s3.access_key_id = hush\ns3.secret_access_key = hush\ns3.credentials_file = /f",
       "remove one of them"}};
  for (const auto& [text, advice] : cases) {
    const auto settings = load(with_aws_variables(text));
    ASSERT_FALSE(settings) << text;
    EXPECT_THAT(settings.error(), testing::AllOf(HasSubstr(advice), Not(HasSubstr("hush"))));
  }
  for (const char* good : {"http://[::1]:9000", "https://s3_1.test/", "https://s3.test/v1/s3"})
    EXPECT_EQ(s3_settings_problem({.endpoint = good}), "") << good;
}

TEST(S3Settings, InvalidVariablesOfAwsDoNotPreventTheStart) {
  const auto settings =
      load({.environment = {{"AWS_ENDPOINT_URL", "id:hush@s3.test"}, {"AWS_ACCESS_KEY_ID", "a"}}});
  ASSERT_TRUE(settings) << settings.error();
  EXPECT_EQ(effective_settings(*settings).at("s3.endpoint"), hidden_secret);
}

TEST(S3Settings, CredentialsAreNotShown) {
  const auto shown = effective_settings(load(with_aws_variables("")).value());
  EXPECT_EQ(shown.at("s3.endpoint"), "http://s3.test");
  for (const auto& [key, value] : shown)
    EXPECT_THAT(value, Not(HasSubstr("hush"))) << key;
  std::string id = "--s3.access_key_id=ab", set = "--set", key = "s3.secret_access_key=cd";
  hide_secret_arguments(std::array{id.data(), set.data(), key.data()});
  EXPECT_EQ(id + " " + key, "--s3.access_key_id=** s3.secret_access_key=**");
}

}  // namespace
}  // namespace warren::config
