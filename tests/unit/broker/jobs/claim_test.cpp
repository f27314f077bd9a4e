#include "broker/jobs/claim.h"

#include <gtest/gtest.h>

namespace warren::jobs {
namespace {

TEST(Claim, HasTheTextOfReleasedVersions) {
  const std::string text = R"({"node":"a","life":7,"restart":true,"status":{"state":"running"}})";
  const Claim claim = Claim::read(text);
  EXPECT_EQ(claim.owner, (Owner{"a", 7}));
  EXPECT_EQ(claim.text(), text);
  EXPECT_EQ(Claim::read("").text(), R"({"node":"","life":0,"restart":false,"status":{}})");
}

TEST(Claim, IsTakenOnlyFromAnOwnerThatIsDead) {
  EXPECT_EQ(next_step({{"b", 1}}, true, {"a", 1}, false), ClaimStep::wait);
  EXPECT_EQ(next_step({{"b", 1}, true}, true, {"a", 1}, false), ClaimStep::wait);
  EXPECT_EQ(next_step({{"b", 1}}, false, {"a", 1}, false), ClaimStep::take);
  EXPECT_EQ(next_step({{"a", 1}}, false, {"a", 2}, false), ClaimStep::take);
}

TEST(Claim, ItsOwnerRunsTheJobUntilARestartIsRequested) {
  EXPECT_EQ(next_step({{"a", 1}}, true, {"a", 1}, false), ClaimStep::run);
  EXPECT_EQ(next_step({{"a", 1}, true}, true, {"a", 1}, false), ClaimStep::take);
}

TEST(Claim, ADrainedNodeReleasesItsOwnAndTakesNone) {
  EXPECT_EQ(next_step({{"a", 1}}, true, {"a", 1}, true), ClaimStep::release);
  EXPECT_EQ(next_step({}, false, {"a", 1}, true), ClaimStep::wait);
}

}  // namespace
}  // namespace warren::jobs
