#include "broker/protocols/http/local_login.h"

#include <gtest/gtest.h>

#include "broker/auth/http_basic.h"
#include "tests/unit/broker/protocols/http/fake_definitions.h"

namespace warren::http {
namespace {

TEST(LocalLogin, KnowsItsOwnPasswordOnly) {
  const LocalLogin login, other;
  const auto who = auth::parse_basic(login.authorization(nullptr, ""));
  ASSERT_TRUE(who);
  EXPECT_TRUE(login.matches(who->password));
  EXPECT_FALSE(other.matches(who->password));
  EXPECT_FALSE(login.matches(""));
  EXPECT_FALSE(login.matches("guest"));
}

TEST(LocalLogin, ActsAsTheAdministratorWhoMayDoMostInTheVhost) {
  FakeDefinitions definitions;
  const auto define = [&](const catalog::Command& command) {
    EXPECT_FALSE(definitions.apply(command).error);
  };
  define(catalog::PutVhost{"other", "", std::nullopt});
  define(catalog::PutUser{"anna", "", "", {"administrator"}});
  define(catalog::PutUser{"bert", "", "", {"monitoring"}});
  define(catalog::PutPermission{"other", "anna", ".*", ".*", "^a"});
  define(catalog::PutPermission{"other", "bert", ".*", ".*", ".*"});
  EXPECT_EQ(local_user(*definitions.catalog(), "/"), "guest");
  EXPECT_EQ(local_user(*definitions.catalog(), "other"), "anna");
}

}  // namespace
}  // namespace warren::http
