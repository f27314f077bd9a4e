#include "broker/selector/amqp10_fields.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "broker/amqp10_codec/sections.h"
#include "broker/amqp_codec/properties.h"
#include "broker/selector/clause.h"

namespace warren::selector {
namespace {

class Amqp10Filter : public testing::Test {
 protected:
  using enum Clause::Kind;

  Amqp10Filter() {
    amqp10::Writer writer(native);
    const auto list = writer.begin_composite(amqp10::Descriptor::properties);
    writer.u64(7).binary("me").string("there").string("order").string("back");
    writer.uuid("0123456789abcdef").symbol("text/plain").symbol("gzip").timestamp(9001);
    writer.timestamp(1234).string("group").u32(3).string("replies").end(list);
    const auto map = writer.descriptor(amqp10::Descriptor::application_properties).begin_map();
    writer.string("colour").string("red").string("n").i8(15).string("ratio").f32(0.1F);
    writer.string("x-big").u64(UINT64_MAX).string("sign").string("&co").end(map);
  }

  // "yes", "no" or the error.
  std::string result(const std::vector<Clause>& clauses) const {
    const auto expression = Expression::load(encode_clauses(clauses));
    if (!expression) return expression.error().text;
    return expression->matches({amqp::encode_properties(basic), native, 2000}) ? "yes" : "no";
  }
  void expect_all(Clause::Kind kind, const std::string& expected,
                  std::initializer_list<std::string> sources) const {
    for (const std::string& source : sources)
      EXPECT_EQ(result({Clause{kind, source}}), expected) << source;
  }
  // A map that has the entry `copies` times. Without `text`, the value is null.
  static std::string entry(std::string_view key, const char* text = nullptr, int copies = 1) {
    std::string encoded;
    amqp10::Writer writer(encoded);
    const auto map = writer.begin_map();
    for (int i = 0; i < copies; ++i)
      writer.symbol(key).value(text != nullptr ? amqp10::Value::of_string(text) : amqp10::Value());
    writer.end(map);
    return encoded;
  }

  std::string native{amqp10::native_format_tag};
  amqp::BasicProperties basic;
};

TEST_F(Amqp10Filter, SqlReadsEveryFieldWithItsOwnType) {
  expect_all(
      sql, "yes",
      {"p.message_id = 7", "p.user_id = 0x6d65", "properties.to = 'there'", "p.subject = \"order\"",
       "p.reply_to = 'back'", "p.correlation_id = 0x30313233343536373839616263646566",
       "p.content_type LIKE \"text/%\"", "p.content_encoding = 'gzip'",
       "p.absolute_expiry_time = 9001", "utc() - p.creation_time = 766", "p.group_id = 'group'",
       "p.group_sequence = 3", "p.reply_to_group_id = 'replies'",
       "a.colour = 'red' AND application_properties.n = n", "[x-big] = 18446744073709551615",
       "colour <> 1", "utc IS NULL"});
  expect_all(sql, "no", {"p.message_id = '7'", "\"colour\" = 'red'", "absent <> 1"});
}

TEST_F(Amqp10Filter, TheHeaderHasDefaults) {
  expect_all(sql, "yes", {"h.priority = 4 AND NOT header.durable"});
  expect_all(jms_selector, "yes", {"JMSPriority = 4 AND JMSDeliveryMode = 'NON_PERSISTENT'"});
  basic.priority = 200;
  basic.delivery_mode = 2;
  expect_all(sql, "yes", {"h.priority = 200 AND h.durable"});
  expect_all(jms_selector, "yes", {"JMSPriority = 9 AND JMSDeliveryMode = 'PERSISTENT'"});
}

TEST_F(Amqp10Filter, AMessageWithoutASliceIsConverted) {
  native.clear();
  basic.message_id = "m";
  basic.correlation_id = "urn:uuid:30313233-3435-3637-3839-616263646566";
  basic.reply_to = "a b";
  basic.app_id = "shop";
  basic.timestamp = amqp::Timestamp{5};
  basic.headers =
      amqp::FieldTable{{"at", amqp::Timestamp{2}}, {"x-note", "a"}, {"table", amqp::FieldTable()}};
  expect_all(sql, "yes",
             {"p.message_id = 'm'", "p.correlation_id = '0123456789abcdef'",
              "p.reply_to = '/queues/a%20b'", "p.group_id = 'shop'", "p.creation_time = 5000",
              "at = UTC()", "[x-note] IS NULL", "table IS NULL", "p.subject IS NULL"});
  expect_all(jms_selector, "yes", {"JMSMessageID = 'ID:AMQP_NO_PREFIX:m'", "JMSExpiration = 0"});
}

TEST_F(Amqp10Filter, SelectorsUseTheNamesAndNumbersOfJms) {
  expect_all(jms_selector, "yes",
             {"JMSMessageID = 'ID:AMQP_ULONG:7'",
              "JMSCorrelationID = 'ID:AMQP_UUID:30313233-3435-3637-3839-616263646566'",
              "JMSType = 'order' AND JMSTimestamp = 1234 AND JMSExpiration = 9001",
              "JMSXGroupID = 'group' AND JMSXGroupSeq = 3 AND JMSXUserID = 'me'",
              "n = 15L AND n = 0xF AND n = 017 AND n = 15d AND n = 1.5e1", "ratio = .1f",
              "\"x-big\" > 0", "colour <> 'blue'"});
  expect_all(jms_selector, "no", {"colour <> 1", "colour = 1", "ratio = 0.1"});
}

TEST_F(Amqp10Filter, InvalidExpressionsAreExplained) {
  expect_all(sql, "expected the name of a supported field at character 3",
             {"p.app_id = 1", "h.ttl = 1", "a.'b' = 1"});
  expect_all(sql, "expected 'header.', 'properties.' or 'application_properties.' at character 1",
             {"m.key = 1"});
  expect_all(sql, "expected pairs of hexadecimal digits at character 5",
             {"n = 0x", "n = 0x123", "n = 0x1g"});
  expect_all(sql, "unknown function at character 1", {"now() > 1"});
  expect_all(sql, "expected ')' at character 5", {"UTC(1) > 1"});
  expect_all(jms_selector, "JMSRedelivered is not supported at character 1", {"JMSRedelivered"});
  expect_all(jms_selector, "invalid number at character 5", {"n = 0x", "n = 99999999999999999999"});
  expect_all(jms_selector, "number out of range at character 5", {"n = 1e39f", "n = 1e999"});
}

TEST_F(Amqp10Filter, PropertyFiltersCompareValuesPrefixesAndSuffixes) {
  expect_all(properties, "yes",
             {entry("group-id", "group"), entry("subject", "&p:or"), entry("subject", "&s:er"),
              entry("to")});
  expect_all(properties, "no",
             {entry("subject", "or"), entry("subject", "&p:er"), entry("subject", "&s:or"),
              entry("message-id", "&p:")});
  expect_all(application_properties, "yes",
             {entry("sign", "&&co"), entry("n"), entry("colour", "red", 16)});
  expect_all(application_properties, "no", {entry("absent"), entry("n", "15")});
}

TEST_F(Amqp10Filter, InvalidPropertyFiltersAreExplained) {
  expect_all(properties, "unknown property 'colour'", {entry("colour", "red")});
  expect_all(properties, "a property filter must be a map", {"", "A"});
  expect_all(properties, "more than 16 fields in a property filter", {entry("to", "a", 17)});
  expect_all(properties, "the value of 'to' begins with '&', but not '&p:', '&s:' or '&&'",
             {entry("to", "&x")});
}

TEST_F(Amqp10Filter, AllClausesMustMatch) {
  const Clause yes{sql, "n = 15"}, no{properties, entry("to", "here")};
  EXPECT_EQ(result({yes, yes}), "yes");
  EXPECT_EQ(result({yes, no}), "no");
  EXPECT_EQ(result({no, yes}), "no");
}

TEST_F(Amqp10Filter, LimitsApplyToAllClausesTogether) {
  EXPECT_EQ(result(std::vector(17, Clause{sql, "TRUE"})), "more than 16 filters");
  EXPECT_EQ(result(std::vector(2, Clause{sql, std::string(2049, 'a')})), "longer than 4096 bytes");
  Clause wide{sql, "TRUE"};
  for (int i = 0; i < 64; ++i)
    wide.source += " OR f" + std::to_string(i);
  EXPECT_EQ(result({wide}), "yes");
  EXPECT_EQ(result({wide, Clause{properties, entry("to")}}), "more than 64 headers and properties");
}

TEST_F(Amqp10Filter, TheDeepestExpressionFitsTheStack) {
  const std::string level = "TRUE OR TRUE AND 1 BETWEEN 1 AND 1 + 1 * ";
  std::string text;
  for (int i = 0; i < 32; ++i)
    text += level + "(";
  expect_all(sql, "yes", {text + level + "1" + std::string(32, ')')});
}

TEST_F(Amqp10Filter, OnlyLoadAcceptsClausesAndOnlyWholeKnownOnes) {
  const std::string filter = encode_clauses(std::vector{Clause{sql, "n"}});
  EXPECT_EQ(filter, std::string("\0\1\0\0\0\1n", 7));
  EXPECT_FALSE(Expression::parse(filter));
  EXPECT_FALSE(Expression::load(filter.substr(0, 6)));
  expect_all(Clause::Kind{9}, "unknown kind of filter", {"n"});
}

}  // namespace
}  // namespace warren::selector
