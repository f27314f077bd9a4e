#include "broker/auth_backends/ldap/ldap_variables.h"

#include <gtest/gtest.h>

namespace warren::auth_backends {

namespace {

TEST(LdapEscaping, AValueStaysOneValue) {
  EXPECT_EQ(LdapVariables(" a,b=c+\\ ").fill_dn("cn=${username},o=x"),
            R"(cn=\20a\2cb\3dc\2b\5c\20,o=x)");
  EXPECT_EQ(equality_filter("uid", std::string("*)(\\\0", 5)), R"((uid=\2a\29\28\5c\00))");
  EXPECT_EQ(LdapVariables("${username}").fill_text("<${username}>"), "<${username}>");
}

TEST(LdapEscaping, AWindowsLogonNameIsKept) {
  const LdapVariables user("SHOP\\anna");
  EXPECT_EQ(user.fill_dn("${username}"), "SHOP\\anna");
  EXPECT_EQ(user.fill_dn("${ad_user}@${ad_domain}"), "anna@SHOP");
  EXPECT_FALSE(LdapVariables("anna").fill_dn("${ad_user}"));
}

TEST(LdapEscaping, ANameIsNeverCutShortOrEmpty) {
  EXPECT_FALSE(LdapVariables(std::string("anna\0x", 6)).fill_dn("${username}"));
  EXPECT_FALSE(LdapVariables("SHOP\\").fill_dn("${ad_user}"));
}

}  // namespace

}  // namespace warren::auth_backends
