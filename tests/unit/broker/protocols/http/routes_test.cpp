#include "broker/protocols/http/routes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace warren::http {
namespace {

std::string_view take_segment(std::string_view& pattern) {
  const std::string_view segment = pattern.substr(0, pattern.find('/'));
  pattern.remove_prefix(std::min(segment.size() + 1, pattern.size()));
  return segment;
}

// Does some request match both routes with the same number of parameters?
bool are_tied(const Route& first, const Route& second) {
  std::string_view a = first.pattern, b = second.pattern;
  if (first.method != second.method || std::ranges::count(a, ':') != std::ranges::count(b, ':'))
    return false;
  while (!a.empty() && !b.empty()) {
    const std::string_view left = take_segment(a), right = take_segment(b);
    if (left != right && !left.starts_with(':') && !right.starts_with(':')) return false;
  }
  return a.empty() && b.empty();
}

TEST(Routes, TheOrderOfResourcesDecidesOnlyKnownCases) {
  const auto routes = all_routes();
  std::vector<std::string> ties;
  for (std::size_t i = 0; i < routes.size(); ++i)
    for (const Route& later : routes.subspan(i + 1))
      if (are_tied(routes[i], later))
        ties.push_back(std::string(routes[i].pattern) + " before " + std::string(later.pattern));
  EXPECT_THAT(ties, testing::ElementsAre(
                        "connections/username/:user before connections/:name/sessions",
                        "connections/username/:user before connections/:connection/channels",
                        "stream/connections/:vhost/:name before stream/:vhost/:queue/tracking",
                        "stream/publishers/:vhost/:stream before stream/:vhost/:queue/tracking"));
}

TEST(Routes, OnlyTheseNeedNoLogin) {
  std::vector<std::string_view> open;
  for (const Route& route : all_routes())
    if (route.access == Access::anyone) open.push_back(route.pattern);
  EXPECT_THAT(open, testing::UnorderedElementsAre("auth", "session", "session", "version",
                                                  "health/checks/reached-target-cluster-size",
                                                  "warren/oauth-token", "warren/ready"));
}

}  // namespace
}  // namespace warren::http
