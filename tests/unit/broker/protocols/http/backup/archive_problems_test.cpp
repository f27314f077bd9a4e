#include "broker/protocols/http/backup/archive_problems.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "broker/catalog/internal_parameters.h"
#include "tests/unit/broker/protocols/http/fake_context.h"

namespace warren::http {
namespace {

std::string archive_findings(const archive::Status& status, std::uint64_t now_ms = 0) {
  std::vector<inspect::Problem> problems;
  add_archive_problems(status, now_ms, problems);
  std::string kinds;
  for (const inspect::Problem& problem : problems)
    kinds += (kinds.empty() ? "" : " ") + problem.kind;
  return kinds;
}

TEST(ArchiveProblems, FollowTheStateAndNameTheCauseFirst) {
  using enum archive::Status::State;
  for (const auto state : {off, starting, current})
    EXPECT_EQ(archive_findings({.state = state}), "");
  EXPECT_EQ(archive_findings({.state = behind}), "archive_behind");
  EXPECT_EQ(archive_findings({.state = starting, .lag_ms = 3'600'001, .copying_groups = 1}),
            "archive_behind");
  EXPECT_EQ(archive_findings({.state = starting, .lag_ms = 3'600'001}), "") << "after a restart";
  EXPECT_EQ(archive_findings({.state = starting, .problem = "full"}), "archive_failing");
  EXPECT_EQ(archive_findings({.state = behind, .problem = "full"}),
            "archive_failing archive_behind");
  EXPECT_EQ(archive_findings({.state = halted, .problem = "taken"}), "archive_halted");
}

TEST(ArchiveProblems, TheNewestGapIsReportedForAnHour) {
  const archive::Status status{.state = archive::Status::State::current,
                               .gaps = {{1000, 7000}, {10'000, 20'000}}};
  EXPECT_EQ(archive_findings(status, 3'619'999), "archive_gap");
  EXPECT_EQ(archive_findings(status, 3'620'000), "");
}

TEST(ArchiveProblems, PausedLinksNameTheRestoredMoment) {
  FakeInspector inspector;
  FakeContext context{inspector};
  std::vector<inspect::Problem> problems;
  add_paused_links(*context.catalog(), problems);
  EXPECT_TRUE(problems.empty());
  context.apply(catalog::PutParameter{"", catalog::internal_component,
                                      catalog::paused_links_parameter, "1700000000007"});
  add_paused_links(*context.catalog(), problems);
  EXPECT_TRUE(problems.empty()) << "nothing is paused";
  context.apply(catalog::PutParameter{"", catalog::internal_component, "static-shovel/a/b", "{}"});
  add_paused_links(*context.catalog(), problems);
  ASSERT_EQ(problems.size(), 1u);
  EXPECT_THAT(problems[0].summary, testing::HasSubstr("2023-11-14T22:13:20.007Z"));
}

}  // namespace
}  // namespace warren::http
