#include "broker/federation/queue/visit_headers.h"

#include <gtest/gtest.h>

#include "broker/amqp_codec/table.h"

namespace warren::federation {
namespace {

class VisitHeadersTest : public testing::Test {
 protected:
  using Table = amqp::FieldTable;
  using Array = amqp::FieldArray;

  static Table visit(const char* uri, amqp::FieldValue count, bool redelivered = false) {
    return {{"uri", uri}, {"queue", "q"}, {"redelivered", redelivered}, {"visit-count", count}};
  }
  amqp::BasicProperties forward(const amqp::BasicProperties& given, bool redelivered = false) {
    std::string raw = amqp::encode_properties(given);
    editor.apply(raw, {"orders", "eu.new", redelivered});
    return amqp::decode_properties(raw).value();
  }
  Table forward(const Table& headers) {
    return forward({.headers = headers}, false).headers.value();
  }
  static amqp::FieldValue visits_in(const Table& headers) {
    return *headers.find("x-received-from");
  }

  const std::int64_t once = 1;
  VisitHeaders editor{"amqp://blue", "q", 4096};
};

TEST_F(VisitHeadersTest, TheFirstHopRecordsTheOriginalAddressAndKeepsTheRest) {
  amqp::BasicProperties given{.content_type = "text/plain", .delivery_mode = 2, .app_id = "shop"};
  const amqp::BasicProperties got = forward(given, true);
  given.headers = Table{{"x-original-exchange", "orders"},
                        {"x-original-routing-key", "eu.new"},
                        {"x-received-from", Array{{visit("amqp://blue", once, true)}}}};
  EXPECT_EQ(got, given);
}

TEST_F(VisitHeadersTest, ALaterHopKeepsTheOriginalAddress) {
  const Table got = forward(Table{{"x-original-exchange", "first"},
                                  {"x-received-from", Array{{visit("amqp://green", once)}}}});
  EXPECT_EQ(got.as_string("x-original-exchange"), "first");
  EXPECT_FALSE(got.contains("x-original-routing-key"));
  EXPECT_EQ(visits_in(got), (Array{{visit("amqp://blue", once), visit("amqp://green", once)}}));
}

TEST_F(VisitHeadersTest, AnotherVisitIsCountedAndMovesToTheFront) {
  const Table got = forward(Table{
      {"x-received-from", Array{{visit("amqp://green", once), visit("amqp://blue", 4, true)}}}});
  EXPECT_EQ(visits_in(got),
            (Array{{visit("amqp://blue", std::int64_t{5}), visit("amqp://green", once)}}));
}

TEST_F(VisitHeadersTest, CcIsRenamed) {
  const Table got = forward(Table{{"CC", Array{{"audit"}}}, {"x-original-cc", "older"}});
  EXPECT_FALSE(got.contains("CC"));
  EXPECT_EQ(*got.find("x-original-cc"), Array{{"audit"}});
  EXPECT_EQ(got.as_string("x-original-routing-key"), "eu.new");
}

TEST_F(VisitHeadersTest, AHeaderThatIsNoArrayIsSetAside) {
  const Table got =
      forward(Table{{"x-received-from", "mine"},
                    {"x-invalid-headers", Table{{"x-received-from", Array{{"earlier"}}}}}});
  EXPECT_EQ(visits_in(got), Array{{visit("amqp://blue", once)}});
  EXPECT_EQ(got.as_string("x-original-exchange"), "orders");
  EXPECT_EQ(*got.as_table("x-invalid-headers"),
            (Table{{"x-received-from", Array{{"mine", "earlier"}}}}));
}

TEST_F(VisitHeadersTest, MalformedItemsAreKeptAndDuplicatesAreMerged) {
  const Array items{
      {7, visit("amqp://blue", "many"), Table(), visit("amqp://blue", std::int64_t{INT64_MAX})}};
  EXPECT_EQ(visits_in(forward(Table{{"x-received-from", items}})),
            (Array{{visit("amqp://blue", std::int64_t{INT64_MAX}), 7, Table()}}));
}

TEST_F(VisitHeadersTest, NothingIsAddedToPropertiesThatWouldBecomeTooLarge) {
  const Table large{{"padding", std::string(4050, 'x')}};
  EXPECT_EQ(forward(large), large);
  Table with_cc = large;
  with_cc.add("CC", Array{{"audit"}});
  EXPECT_EQ(forward(with_cc), large);
}

TEST_F(VisitHeadersTest, NothingIsAddedToHeadersThatWouldBecomeTooDeep) {
  Table nested;
  for (int depth = 2; depth < amqp::table_depth_limit; ++depth)
    nested = Table{{"in", nested}};
  const Table given{{"x-received-from", nested}};
  EXPECT_EQ(forward(given), given);
}

}  // namespace
}  // namespace warren::federation
