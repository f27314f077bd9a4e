#include "broker/service/publish/confirm_tracker.h"
#include <gtest/gtest.h>

namespace warren::service {
namespace {

using enum ConfirmTracker::Vote;

TEST(ConfirmTracker, AllGroupsMustAccept) {
  ConfirmTracker tally;
  tally.expect(1, 3);
  EXPECT_EQ(tally.count(1, yes), std::nullopt);
  EXPECT_EQ(tally.count(1, no), std::nullopt);
  EXPECT_EQ(tally.count(1, yes), PublishResult::refused);
}

TEST(ConfirmTracker, WhoAbstainsIsOutvotedUnlessAllDo) {
  ConfirmTracker tally;
  for (PublishTag tag = 1; tag <= 3; ++tag) {
    tally.expect(tag, 2);
    EXPECT_EQ(tally.count(tag, abstain), std::nullopt);
  }
  EXPECT_EQ(tally.count(1, yes), PublishResult::accepted);
  EXPECT_EQ(tally.count(2, no), PublishResult::refused);
  EXPECT_EQ(tally.count(3, abstain), PublishResult::refused);
}

TEST(ConfirmTracker, APublishToOneGroupIsDecidedAmongOthers) {
  ConfirmTracker tally;
  tally.expect(2, 2);
  tally.expect(4, 2);
  for (PublishTag tag : {1, 3, 5})
    EXPECT_EQ(tally.count(tag, yes), PublishResult::accepted);
  EXPECT_EQ(tally.count(4, yes), std::nullopt);
  EXPECT_EQ(tally.count(4, yes), PublishResult::accepted);
}

TEST(ConfirmTracker, TheResultTellsWhyAMessageMayBeMissing) {
  const auto result = [](ConfirmTracker::Vote first, ConfirmTracker::Vote second) {
    ConfirmTracker tracker;
    tracker.expect(1, 2);
    tracker.count(1, first);
    return tracker.count(1, second);
  };
  EXPECT_EQ(result(gone, gone), PublishResult::unroutable);
  EXPECT_EQ(result(yes, gone), PublishResult::accepted);
  EXPECT_EQ(result(unknown, yes), PublishResult::unknown);
  EXPECT_EQ(result(no, unknown), PublishResult::refused);
}

TEST(ConfirmTracker, AMessageThatOnlyAHiddenQueueTakesIsUnroutable) {
  ConfirmTracker tracker;
  tracker.expect(1, 1, false);
  EXPECT_EQ(tracker.count(1, yes), PublishResult::unroutable);
}

}  // namespace
}  // namespace warren::service
