#include "broker/protocols/prometheus/page.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace warren::prometheus {
namespace {

using testing::EndsWith;

struct Row {
  std::string name;
  std::uint64_t length = 0;
};
const std::vector<Row> rows{{"a", 1}, {"b", 2}};

std::string text_of(const Scrape& scrape, const std::vector<Row>& listed,
                    std::size_t piece = 4096) {
  Page page(scrape);
  page.begin_family("lengths");
  page.add_objects(listed, [](Text& text, const Row& row) { text.label("queue", row.name); },
                   {{{"x_length", Type::gauge, "Help"}, number<&Row::length>}});
  page.begin_totals();
  page.add({"x_share", Type::untyped, "More"}, 0.25);
  std::string all;
  for (bool more = true; more;) {
    std::string out;
    more = page.write(out, piece);
    EXPECT_LT(out.size(), piece + 100);
    all += out;
  }
  return all;
}

TEST(Page, SumsObjectsUnlessItListsThem) {
  const std::string head = "# TYPE x_length gauge\n# HELP x_length Help\n";
  const std::string share = "# TYPE x_share untyped\n# HELP x_share More\nx_share 0.25\n";
  EXPECT_EQ(text_of({View::aggregated}, rows), head + "x_length 3\n" + share);
  EXPECT_EQ(text_of({View::per_object}, rows),
            head + "x_length{queue=\"a\"} 1\nx_length{queue=\"b\"} 2\n" + share);
}

TEST(Page, TheDetailedViewHasTheChosenFamiliesUnderOtherNames) {
  EXPECT_EQ(text_of({View::detailed, {"other"}}, rows), "");
  EXPECT_THAT(text_of({View::detailed, {"lengths"}}, rows),
              EndsWith("\nx_detailed_length{queue=\"b\"} 2\n"));
}

TEST(Page, IsTheSameInPiecesOfAnySize) {
  const std::vector<Row> many(30, {"q", 7});
  for (std::size_t piece = 1; piece < 200; ++piece)
    ASSERT_EQ(text_of({View::per_object}, many, piece), text_of({View::per_object}, many)) << piece;
}

TEST(Text, ALabelMayBeAnyBytes) {
  std::string out;
  Text text(out);
  text.use("x");
  text.label("a", "\"\\\n").label("b", "\xff").sample(1e15 + 1);
  EXPECT_EQ(out, "x{a=\"\\\"\\\\\\n\",b=\"\xef\xbf\xbd\"} 1000000000000001\n");
}

TEST(Text, ABucketCountsAllUpToItsBound) {
  constexpr std::array<std::uint64_t, 2> bounds{500, 2000};
  metrics::Histogram histogram(bounds);
  for (const std::uint64_t value : {500, 501, 9000})
    histogram.add(value);
  std::string out;
  Text text(out);
  text.use("x");
  text.histogram(histogram, 1000);
  EXPECT_EQ(out,
            "x_bucket{le=\"0.5\"} 1\nx_bucket{le=\"2\"} 2\nx_bucket{le=\"+Inf\"} 3\n"
            "x_count 3\nx_sum 10.001\n");
}

std::string_view view_at(std::string_view target, std::string_view path) {
  const auto scrape = parse_scrape(target, path, View::aggregated);
  return scrape ? name_of(scrape->view) : "none";
}

TEST(Scrape, ViewsLieBelowThePath) {
  EXPECT_EQ(view_at("/metrics/", "/metrics"), "aggregated");
  EXPECT_EQ(view_at("/a/b/per-object?x", "a/b/"), "per-object");
  EXPECT_EQ(view_at("/detailed", "/"), "detailed");
  for (const char* target : {"/", "/metricsdetailed", "/metrics/x", "/metrics?%zz", "*", ""})
    EXPECT_EQ(view_at(target, "/metrics"), "none") << target;
}

TEST(Scrape, OnlyTheDetailedViewHasAQuery) {
  const std::string query = "?vhost=%2F&vhost=a+b%2B&family=f&queue";
  const auto detailed = parse_scrape("/m/detailed" + query, "/m", View::aggregated);
  EXPECT_EQ(detailed->vhosts, (Scrape::Names{"/", "a b+"}));
  EXPECT_EQ(detailed->families, Scrape::Names{"f"});
  EXPECT_TRUE(parse_scrape("/m" + query, "/m", View::per_object)->wants_queue("any", "q"));
}

}  // namespace
}  // namespace warren::prometheus
