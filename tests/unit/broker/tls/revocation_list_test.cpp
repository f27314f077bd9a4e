#include <gtest/gtest.h>

#include <cstdint>

#include "broker/tls/certificate.h"

namespace warren::tls {
namespace {

TEST(RevocationList, TheNoticeIsAFifthOfItsValidityWithinLimits) {
  constexpr std::int64_t day_s = 86'400;
  const auto expect_notice = [](std::int64_t validity_s, std::int64_t notice_s) {
    const RevocationList list{"file", "CN=ca", 1000, 1000 + validity_s};
    EXPECT_FALSE(list.is_due_at(list.next_update_s - notice_s - 1)) << validity_s;
    EXPECT_TRUE(list.is_due_at(list.next_update_s - notice_s)) << validity_s;
    EXPECT_TRUE(list.is_due_at(list.next_update_s + 1)) << validity_s;
  };
  expect_notice(900, 600);
  expect_notice(5 * day_s, day_s);
  expect_notice(365 * day_s, 14 * day_s);
}

TEST(RevocationList, OneWithoutANextUpdateIsNeverDue) {
  EXPECT_FALSE((RevocationList{"file", "CN=ca", 1000, INT64_MAX}.is_due_at(INT32_MAX)));
}

}  // namespace
}  // namespace warren::tls
