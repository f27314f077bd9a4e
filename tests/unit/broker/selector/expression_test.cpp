#include "broker/selector/expression.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "broker/amqp_codec/properties.h"

namespace warren::selector {
namespace {

std::string message() {
  amqp::BasicProperties properties;
  properties.content_type = "application/json";
  properties.delivery_mode = 2;
  properties.priority = 7;
  properties.expiration = "60000";
  properties.message_id = "m-1";
  properties.timestamp = amqp::Timestamp{1'700'000'000};
  properties.type = "order";
  properties.app_id = "shop";
  properties.headers = amqp::FieldTable{{"colour", "red"},
                                        {"weight", std::int32_t{5}},
                                        {"small", std::int8_t{-3}},
                                        {"large", std::int64_t{9'007'199'254'740'993}},
                                        {"price", 9.99},
                                        {"half", 0.5F},
                                        {"money", amqp::Decimal{2, 999}},
                                        {"since", amqp::Timestamp{60}},
                                        {"urgent", true},
                                        {"paid", false},
                                        {"octets", amqp::ByteArray{"abc"}},
                                        {"nothing", amqp::Void{}},
                                        {"list", amqp::FieldArray{}},
                                        {"order-status", "new"},
                                        {"a.b", std::int32_t{1}},
                                        {"größe", "groß"},
                                        {"type", "a header"},
                                        {"colour", "the second one"}};
  return amqp::encode_properties(properties);
}

bool holds(const std::string& text, const std::string& properties = message()) {
  const Result<Expression> expression = Expression::parse(text);
  EXPECT_TRUE(expression) << text << ": " << expression.error().text;
  return expression && expression->matches({properties});
}

// "true", "false" or "unknown": what an expression and its contrary say.
std::string truth(const std::string& text) {
  const bool is = holds(text), is_not = holds("NOT (" + text + ")");
  EXPECT_FALSE(is && is_not) << text;
  return is ? "true" : is_not ? "false" : "unknown";
}

using Truths = std::vector<std::pair<std::string, std::string>>;

void check(const Truths& truths) {
  for (const auto& [text, expected] : truths)
    EXPECT_EQ(truth(text), expected) << text;
}

TEST(Expression, ComparesTexts) {
  check({{"colour = 'red'", "true"},
         {"colour = 'Red'", "false"},
         {"colour <> 'red'", "false"},
         {"colour != 'blue'", "true"},
         {"colour > 'green'", "true"},
         {"colour >= 'red' AND colour <= 'red' AND NOT colour < 'red'", "true"},
         {"octets = 'abc'", "true"},
         {"colour = 'it''s'", "false"},
         {"'it''s' = 'it''s'", "true"}});
}

TEST(Expression, ComparesNumbersOfAllTypes) {
  check({{"weight = 5", "true"},
         {"weight = 5.0", "true"},
         {"weight < 5.5", "true"},
         {"small = -3", "true"},
         {"small < weight", "true"},
         {"price = 9.99", "true"},
         {"money = price", "true"},
         {"half = .5", "true"},
         {"half = 5e-1", "true"},
         {"since = 60", "true"},
         {"large = 9007199254740993", "true"},
         {"large = 9007199254740992", "false"},
         {"large > 9007199254740992.0", "true"},
         {"18446744073709551615 > 18446744073709551614", "true"}});
}

TEST(Expression, ValuesOfDifferentTypesAreUnequalAndNeitherIsLess) {
  check({{"colour = 5", "false"},
         {"colour <> 5", "true"},
         {"colour < 5", "false"},
         {"colour >= 5", "false"},
         {"urgent = 1", "false"},
         {"urgent > paid", "false"},
         {"list = 'x'", "false"},
         {"list = list", "false"}});
}

TEST(Expression, WhatIsMissingMakesItUnknown) {
  check({{"missing = 1", "unknown"},
         {"missing <> 1", "unknown"},
         {"missing + 1 = 2", "unknown"},
         {"missing LIKE '%'", "unknown"},
         {"missing IN ('a')", "unknown"},
         {"missing BETWEEN 1 AND 2", "unknown"},
         {"nothing = 1", "unknown"},
         {"missing", "unknown"},
         {"missing IS NULL", "true"},
         {"nothing IS NULL", "true"},
         {"missing IS NOT NULL", "false"},
         {"colour IS NULL", "false"},
         {"list IS NOT NULL", "true"}});
}

TEST(Expression, HasThreeTruthValues) {
  check({{"TRUE AND missing", "unknown"},
         {"missing AND TRUE", "unknown"},
         {"FALSE AND missing", "false"},
         {"missing AND FALSE", "false"},
         {"TRUE OR missing", "true"},
         {"missing OR TRUE", "true"},
         {"FALSE OR missing", "unknown"},
         {"missing OR FALSE", "unknown"},
         {"missing OR missing", "unknown"},
         {"TRUE AND TRUE", "true"},
         {"TRUE AND FALSE", "false"},
         {"FALSE OR FALSE", "false"},
         {"urgent", "true"},
         {"paid", "false"},
         {"NOT NOT urgent", "true"},
         {"colour AND TRUE", "unknown"},
         {"colour", "unknown"}});
}

TEST(Expression, BindsAsSqlDoes) {
  check({{"TRUE OR TRUE AND FALSE", "true"},
         {"(TRUE OR TRUE) AND FALSE", "false"},
         {"NOT FALSE AND FALSE", "false"},
         {"NOT colour = 'blue'", "true"},
         {"weight BETWEEN 1 AND 5 AND urgent", "true"},
         {"2 + 3 * 4 = 14", "true"},
         {"(2 + 3) * 4 = 20", "true"},
         {"10 - 4 - 3 = 3", "true"},
         {"- weight + 10 = weight", "true"},
         {"- -weight = +5", "true"}});
}

TEST(Expression, Calculates) {
  check({{"weight * 2 = 10", "true"},
         {"weight / 2 = 2.5", "true"},
         {"weight % 2 = 1", "true"},
         {"price + 0.01 = 10", "true"},
         {"weight / 0 = 1", "unknown"},
         {"weight % 0 = 1", "unknown"},
         {"weight % 1.5 = 1", "unknown"},
         {"colour + 1 = 1", "unknown"},
         {"-colour = 1", "unknown"},
         {"9223372036854775807 + 1 = 9223372036854775808", "true"}});
}

TEST(Expression, LooksInRangesAndLists) {
  check({{"weight BETWEEN 5 AND 6", "true"},
         {"weight BETWEEN 6 AND 5", "false"},
         {"weight NOT BETWEEN 1 AND 4", "true"},
         {"colour BETWEEN 'a' AND 'z'", "true"},
         {"colour IN ('blue', 'red')", "true"},
         {"colour IN ('blue')", "false"},
         {"colour NOT IN ('blue', 'green')", "true"},
         {"weight IN (1, 2 + 3)", "true"},
         {"weight + 1 IN (6)", "true"},
         {"weight IN (1, missing)", "unknown"},
         {"weight IN (5, missing)", "true"}});
}

TEST(Expression, ComparesWithPatterns) {
  check({{"colour LIKE 'r%'", "true"},
         {"colour LIKE '_e_'", "true"},
         {"colour LIKE 'r'", "false"},
         {"colour NOT LIKE '%x%'", "true"},
         {"größe LIKE 'gro_'", "true"},
         {"'50%' LIKE '50!%' ESCAPE '!'", "true"},
         {"'500' LIKE '50!%' ESCAPE '!'", "false"},
         {"weight LIKE '5'", "unknown"}});
}

TEST(Expression, NamesHeadersAndProperties) {
  check({{"\"order-status\" = 'new'", "true"},
         {"[order-status] = 'new'", "true"},
         {"\"a.b\" = 1", "true"},
         {"größe = 'groß'", "true"},
         {"type = 'a header'", "true"},
         {"properties.type = 'order'", "true"},
         {"p.content_type LIKE '%json'", "true"},
         {"p.content_encoding IS NULL", "true"},
         {"p.delivery_mode = 2 AND p.priority > 6", "true"},
         {"p.correlation_id IS NULL AND p.reply_to IS NULL AND p.user_id IS NULL", "true"},
         {"p.expiration = '60000' AND p.message_id = 'm-1' AND p.app_id = 'shop'", "true"},
         {"p.timestamp > 1699999999", "true"},
         {"p IS NULL", "true"}});
}

TEST(Expression, KeywordsMayBeInSmallLettersAndNamesMayNotChange) {
  check({{"colour like 'r%' and not urgent is null", "true"}, {"Colour IS NULL", "true"}});
}

TEST(Expression, OfNothingMatchesAll) {
  EXPECT_TRUE(Expression().matches_all());
  EXPECT_TRUE(holds(""));
  EXPECT_FALSE(Expression::parse("TRUE")->matches_all());
}

TEST(Expression, AMessageWithoutPropertiesHasNone) {
  for (const std::string& octets :
       {std::string(), std::string("\0\0", 2), std::string("\xff", 1)}) {
    EXPECT_TRUE(holds("colour IS NULL AND p.message_id IS NULL", octets));
    EXPECT_FALSE(holds("colour = 'red'", octets));
  }
}

TEST(Expression, OutlivesItsTextAndIsCopied) {
  Expression kept;
  {
    const std::string text = "colour = 'red' AND colour LIKE 'r%'";
    const Expression first = Expression::parse(text).value();
    kept = first;
  }
  EXPECT_TRUE(kept.matches({message()}));
}

TEST(Expression, ErrorsSayWhatAndWhere) {
  const std::vector<std::pair<std::string, std::string>> errors{
      {" ", "expected a header, a property or a constant at the end"},
      {"colour =", "expected a header, a property or a constant at the end"},
      {"colour = = 'red'", "expected a header, a property or a constant at character 10"},
      {"colour = 'red", "unclosed string at character 10"},
      {"größe = 'x", "unclosed string at character 9"},
      {"\"colour = 1", "unclosed name at character 1"},
      {"colour = 'red' 'blue'", "expected AND, OR or the end at character 16"},
      {"colour == 'red'", "expected a header, a property or a constant at character 9"},
      {"colour = NULL", "expected a header, a property or a constant at character 10"},
      {"colour IS 'red'", "expected NULL at character 11"},
      {"colour NOT 'red'", "expected BETWEEN, IN or LIKE at character 12"},
      {"weight BETWEEN 1 OR 2", "expected AND at character 18"},
      {"colour IN 'red'", "expected '(' at character 11"},
      {"colour IN ()", "expected a header, a property or a constant at character 12"},
      {"colour IN ('red'", "expected ',' or ')' at the end"},
      {"(colour = 'red'", "expected ')' at the end"},
      {"colour = 'red')", "expected AND, OR or the end at character 15"},
      {"colour LIKE red", "expected a pattern in single quotes at character 13"},
      {"colour LIKE 'r' ESCAPE '!!'", "expected one character in single quotes at character 24"},
      {"colour LIKE 'r!' ESCAPE '!'",
       "nothing follows the escape character of the pattern at character 13"},
      {"weight + 1", "expected a condition at character 1"},
      {"urgent AND 5", "expected a condition at character 12"},
      {"'red' OR urgent", "expected a condition at character 1"},
      {"NOT 'red'", "expected a condition at character 5"},
      {"weight = 1e999", "number out of range at character 10"},
      {"weight = 5 ; x", "unknown sign at character 12"},
      {"p.subject = 'x'", "expected the name of a property at character 3"},
      {"p.headers IS NULL", "expected the name of a property at character 3"},
      {"a.b = 1", "expected 'properties.', or a header's name in double quotes, at character 1"},
      {"UTC() > 5", "expected AND, OR or the end at character 4"}};
  for (const auto& [text, expected] : errors) {
    const auto parsed = Expression::parse(text);
    ASSERT_FALSE(parsed) << text;
    EXPECT_EQ(parsed.error(), (Error{ReplyCode::precondition_failed, expected})) << text;
  }
}

// One more of each part than there may be.
TEST(Expression, IsBounded) {
  auto repeated = [](int times, const std::string& part) {
    std::string all;
    for (int i = 0; i < times; ++i)
      all += part;
    return all;
  };
  auto named = [](int headers) {
    std::string all = "TRUE";
    for (int i = 0; i < headers; ++i)
      all += " OR h" + std::to_string(i);
    return all;
  };
  auto error = [](const std::string& text) {
    const auto parsed = Expression::parse(text);
    return parsed ? "" : parsed.error().text;
  };
  EXPECT_EQ(error(std::string(4088, ' ') + "TRUE OR "),
            "expected a header, a property or a constant at the end");
  EXPECT_EQ(error("TRUE" + std::string(4093, ' ')), "longer than 4096 bytes");
  EXPECT_EQ(error(repeated(32, "(") + "a" + repeated(32, ")")), "");
  EXPECT_EQ(error(repeated(33, "(") + "a" + repeated(33, ")")),
            "more than 32 nested parentheses at character 33");
  EXPECT_EQ(error(named(64)), "");
  EXPECT_EQ(error(named(65)), "more than 64 headers and properties at character 447");
  EXPECT_EQ(error("a" + repeated(16, " LIKE 'x' OR a")), "");
  EXPECT_EQ(error("a" + repeated(17, " LIKE 'x' OR a")), "more than 16 patterns at character 232");
  EXPECT_EQ(error("a LIKE '" + std::string(256, 'x') + "'"),
            "a pattern of more than 255 bytes at character 8");
}

// As many values wait at each level as can.
TEST(Expression, TheDeepestOneIsEvaluated) {
  std::string text = "1";
  for (int i = 0; i < 32; ++i)
    text = "(FALSE OR TRUE AND 1 IN (2, 1 + 1 * " + text + "))";
  EXPECT_FALSE(holds(text));
  std::string sum = "1";
  for (int i = 0; i < 32; ++i)
    sum = "(1 + 1 * " + sum + ")";
  EXPECT_TRUE(holds("FALSE OR TRUE AND 33 BETWEEN 33 AND " + sum));
}

}  // namespace
}  // namespace warren::selector
