#include "broker/service/login.h"
#include <gtest/gtest.h>

namespace warren::service {
namespace {

TEST(MayComeFrom, GuestComesFromThisHostAlone) {
  const Settings settings;
  EXPECT_TRUE(may_come_from(settings, "guest", true));
  EXPECT_FALSE(may_come_from(settings, "guest", false));
  EXPECT_TRUE(may_come_from(settings, "other", false));
}

}  // namespace
}  // namespace warren::service
