#include "broker/base/secrets.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace warren {
namespace {

TEST(Secrets, TheLastWordOfANameDecides) {
  for (const char* name : {"default_pass", "ssl_options.password", "--erlang-cookie", "A_SECRET"})
    EXPECT_TRUE(is_secret_name(name)) << name;
  for (const char* name : {"", "cluster.secret_file", "token_endpoint", "routing_key", "bypass"})
    EXPECT_FALSE(is_secret_name(name)) << name;
}

TEST(Secrets, AUriWithoutSecretsIsUnchanged) {
  for (const char* text : {"", "://", "amqp://", "amqp://u@h:1/v?heartbeat=5", "a:b@c", "a://?"})
    EXPECT_EQ(without_uri_secrets(text), text);
}

TEST(Secrets, APasswordIsHiddenEvenIfItIsNotEscaped) {
  for (const std::string password : {"p", "p@q", "p/q", "p?q", "p q", "p:q", "p\"q"})
    EXPECT_EQ(without_uri_secrets("amqp://u:" + password + "@h:1/v"), "amqp://u:********@h:1/v");
}

TEST(Secrets, APasswordMayLookLikeAnotherUriOrAQuery) {
  for (const std::string password : {"p://q", "://", "p@q://r", "amqp://q", "p,q://r:s",
                                     "p,amqp://q", "p@h,amqp://q:r", "1 http://q", "p\nq"})
    EXPECT_EQ(without_uri_secrets("amqp://u:" + password + "@h:1/v"), "amqp://u:********@h:1/v");
  for (const std::string password :
       {"p?token=q", "p?token=q&r", "1?token=q", "1?token=q&r", "p@q?token=r", "p@q?token=r&s"})
    EXPECT_EQ(without_uri_secrets("amqp://u:" + password + "@h:1/v"), "amqp://u:********");
  EXPECT_EQ(without_uri_secrets("amqps://h?password=p://q"), "amqps://h?password=********");
}

TEST(Secrets, ASecretParameterExtendsToTheEnd) {
  EXPECT_EQ(without_uri_secrets("amqp://a:b@h,amqps://i:1?verify=x&password=c&d,amqp://e"),
            "amqp://a:********@h,amqps://i:1?verify=x&password=********");
  EXPECT_EQ(without_uri_secrets("amqps://h?password=p:q@r"), "amqps://h?password=********");
}

TEST(Secrets, AQuoteDoesNotEndAPassword) {
  EXPECT_EQ(without_uri_secrets(R"(["amqp://a:b"c@h", "amqp://i:1"])"),
            R"(["amqp://a:********@h", "amqp://i:1"])");
}

TEST(Secrets, ArgumentsAreOverwrittenInPlace) {
  std::vector<std::string> words{
      "--set", "default_pass=a=",   "--set=cluster.secret=b", "--default_pass", "c", "--heartbeat",
      "5",     "--uri=amqp://u:d@h"};
  std::vector<char*> arguments;
  arguments.reserve(words.size());
  for (std::string& word : words)
    arguments.push_back(word.data());
  hide_secret_arguments(arguments);
  EXPECT_EQ(words, (std::vector<std::string>{"--set", "default_pass=**", "--set=cluster.secret=*",
                                             "--default_pass", "*", "--heartbeat", "5",
                                             "--uri=amqp://u:*@h"}));
}

}  // namespace
}  // namespace warren
