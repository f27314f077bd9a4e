#include "broker/migration/ledger.h"

#include <gtest/gtest.h>

namespace warren::migration {
namespace {

TEST(Ledger, AQueueIsIncompleteUntilItIsVerifiedAndHasNothingSaved) {
  EXPECT_FALSE((LedgerRow{.received = 5, .confirmed = 5}.adds_up()));
  EXPECT_FALSE(
      (LedgerRow{.received = 5, .confirmed = 4, .saved = 1, .is_verified = true}.adds_up()));
  EXPECT_TRUE((LedgerRow{.received = 5, .confirmed = 5, .is_verified = true}.adds_up()));
}

TEST(Ledger, AnEmptySourceDoesNotAccountForUnconfirmedMessages) {
  LedgerRow row{.received = 500, .confirmed = 94, .at_source = 0, .is_verified = true};
  EXPECT_FALSE(row.adds_up());
  EXPECT_TRUE(table_of({{{"/", "q"}, row}}).back().ends_with("406 MISSING"));
  row.has_other_exits = true;
  EXPECT_TRUE(row.adds_up());
}

TEST(Ledger, TheTableOmitsOnlyEmptyQueuesThatAddUp) {
  const auto lines = table_of({{{"/", "dropping"}, {.is_verified = true, .drops = {.count = 7}}},
                               {{"/", "empty"}, {.is_verified = true}},
                               {{"/", "unverified"}, {}}});
  ASSERT_EQ(lines.size(), 4u);
  EXPECT_TRUE(lines[1].ends_with(" 7  moved"));
  EXPECT_TRUE(lines[2].ends_with("incomplete"));
  EXPECT_EQ(lines[3], "1 queue had no messages to move.");
}

TEST(Ledger, NewMessagesDoNotMakeUpForRequeuedOnes) {
  LedgerRow row{.is_verified = true, .has_other_exits = true};
  row.on_transfer(0, 0, 0);
  row.on_transfer(0, 1000, 0);
  row.confirmed = 4600;
  row.on_transfer(0, 4600, 600);
  EXPECT_EQ(row.gone(), 400u);
  EXPECT_FALSE(row.adds_up());
}

}  // namespace
}  // namespace warren::migration
