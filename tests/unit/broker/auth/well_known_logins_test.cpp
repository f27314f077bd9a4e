#include "broker/auth/well_known_logins.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

namespace warren::auth {
namespace {

TEST(WellKnownLogins, NeedBothTheNameAndThePassword) {
  for (const std::string_view algorithm : {sha256_algorithm, sha512_algorithm, md5_algorithm}) {
    const std::string hash = hash_password("guest", "salt", algorithm);
    EXPECT_TRUE(is_well_known_login("guest", hash, algorithm));
    EXPECT_TRUE(is_well_known_login("guest", hash, ""));
    EXPECT_FALSE(is_well_known_login("user", hash, algorithm));
    EXPECT_FALSE(is_well_known_login("admin", hash, algorithm));
  }
  EXPECT_TRUE(is_well_known_login("user", hash_password("bitnami"), sha256_algorithm));
  EXPECT_FALSE(is_well_known_login("guest", hash_password("other"), sha256_algorithm));
  EXPECT_FALSE(is_well_known_login("guest", "", ""));
}

}  // namespace
}  // namespace warren::auth
