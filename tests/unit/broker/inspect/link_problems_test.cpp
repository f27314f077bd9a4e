#include "broker/inspect/link_problems.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "broker/inspect/problems.h"

namespace warren::inspect {
namespace {

constexpr std::uint64_t examined_at_ms = 1'000'000;

FederationLink link_with(const std::string& status, const std::string& upstream = "london") {
  return {.vhost = "shop",
          .type = "exchange",
          .name = "events",
          .upstream = upstream,
          .status = status,
          .since_ms = examined_at_ms};
}

std::vector<Problem> problems_of_links(const std::vector<FederationLink>& links,
                                       std::uint64_t max_backlog = 100) {
  return find_problems({.links = examine_links(links, examined_at_ms, max_backlog)});
}

TEST(LinkProblems, TheFailedLinksOfAnUpstreamAreOneProblem) {
  std::vector<FederationLink> links(1000, link_with("error"));
  links[0].reason = "the login was refused";
  links.push_back(link_with("running"));
  const auto problems = problems_of_links(links);
  ASSERT_EQ(problems.size(), 1u);
  EXPECT_EQ(problems[0].kind, "federation_down");
  EXPECT_EQ(problems[0].vhost, "shop");
  EXPECT_EQ(
      problems[0].summary,
      "The federation link of exchange 'events' in vhost 'shop' from upstream 'london' is "
      "down: the login was refused. In all, 1000 links of this upstream are down or blocked.");
}

TEST(LinkProblems, ABlockedLinkIsNotBlamedOnItsUpstream) {
  const auto problems = problems_of_links({link_with("blocked")});
  ASSERT_EQ(problems.size(), 1u);
  EXPECT_TRUE(problems[0].action.contains("consuming from a full queue"));
}

TEST(LinkProblems, ALinkMayTakeAMinuteToStart) {
  FederationLink link = link_with("starting");
  link.since_ms = examined_at_ms - 59'999;
  EXPECT_TRUE(problems_of_links({link}).empty());
  --link.since_ms;
  EXPECT_EQ(problems_of_links({link}).size(), 1u);
  link.since_ms = 0;
  EXPECT_TRUE(problems_of_links({link}).empty());
}

TEST(LinkProblems, ALinkIsBehindFromTheLimit) {
  FederationLink link = link_with("running");
  link.backlog = 99;
  EXPECT_TRUE(problems_of_links({link}).empty());
  link.backlog = 100;
  ASSERT_EQ(problems_of_links({link}).size(), 1u);
  EXPECT_EQ(problems_of_links({link})[0].kind, "federation_behind");
  EXPECT_TRUE(problems_of_links({link}, 0).empty());
}

TEST(LinkProblems, AnIdleQueueLinkIsNotBehind) {
  FederationLink link = link_with("running");
  link.type = "queue";
  link.backlog = 5000;
  EXPECT_TRUE(problems_of_links({link}).empty());
  link.messages_per_minute = 60;
  EXPECT_EQ(problems_of_links({link}).size(), 1u);
}

TEST(LinkProblems, TheCommandToResumeIsSafeToPaste) {
  const auto problems = problems_of_links({link_with("paused", "it's $(here)")});
  ASSERT_EQ(problems.size(), 1u);
  EXPECT_TRUE(problems[0].action.ends_with(
      R"(warrenctl resume_federation_upstream -p shop 'it'\''s $(here)'`.)"));
  EXPECT_TRUE(
      problems_of_links({link_with("paused", "-q")})[0].action.ends_with("-p shop -- -q`."));
}

TEST(LinkProblems, ALinkThatARestoreHasPausedIsNotBlamedOnItsUpstream) {
  FederationLink link = link_with("paused");
  link.reason = "this cluster was restored from an archive";
  EXPECT_TRUE(problems_of_links({link}).empty());
}

TEST(LinkProblems, OnlyTheTenWorstUpstreamsAreNamed) {
  std::vector<FederationLink> links{link_with("error", "u9")};
  for (int i = 0; i < 13; ++i)
    links.push_back(link_with("error", "u" + std::to_string(i)));
  const auto problems = problems_of_links(links);
  ASSERT_EQ(problems.size(), 11u);
  EXPECT_TRUE(problems[0].summary.contains("'u9'"));
  EXPECT_EQ(problems[10].summary, "Further upstreams have links that are down or blocked: 3.");
}

}  // namespace
}  // namespace warren::inspect
