#include "broker/protocols/http/definitions/exact_arguments.h"

#include <gtest/gtest.h>

#include <boost/json/serialize.hpp>
#include <limits>

#include "broker/amqp_codec/table.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/messaging/amqp_json.h"

namespace warren::http {
namespace {

boost::json::object exported_entry(const amqp::FieldTable& table,
                                   IntegerWidths widths = IntegerWidths::kept) {
  boost::json::object entry;
  put_arguments(entry, amqp::encode_table(table).substr(4), widths);
  return json_util::parsed(boost::json::serialize(entry)).as_object();
}

TEST(ExactArguments, EveryFieldTypeComesBackByteForByte) {
  const std::vector<amqp::FieldValue> values{amqp::Void(),
                                             true,
                                             std::int8_t{-1},
                                             std::uint8_t{2},
                                             std::int16_t{3},
                                             std::uint16_t{4},
                                             std::int32_t{5},
                                             std::uint32_t{6},
                                             std::int64_t{7},
                                             0.1f,
                                             0.1,
                                             2.0,
                                             std::numeric_limits<double>::quiet_NaN(),
                                             amqp::Decimal{2, 314},
                                             "text",
                                             "\xff",
                                             amqp::Timestamp{UINT64_MAX},
                                             amqp::ByteArray{"bytes"}};
  for (const amqp::FieldValue& value : values)
    for (const amqp::FieldTable& table :
         {amqp::FieldTable{{"a", value}}, amqp::FieldTable{{"a", value}, {"a", "twice"}},
          amqp::FieldTable{{"a", amqp::FieldArray{{value}}}},
          amqp::FieldTable{{"a", amqp::FieldTable{{"b", value}}}}})
      EXPECT_EQ(amqp::encode_table(arguments_of(exported_entry(table)).value()),
                amqp::encode_table(table))
          << amqp::type_name(value);
}

TEST(ExactArguments, OrdinaryArgumentsNeedNoExactTable) {
  EXPECT_FALSE(exported_entry({{"a", "b"}, {"c", true}}).contains(exact_table_member));
  EXPECT_FALSE(exported_entry({{"x-max-length", std::int32_t{5}}}, IntegerWidths::ignored)
                   .contains(exact_table_member));
}

TEST(ExactArguments, AnEditOfTheFileWins) {
  boost::json::object entry =
      exported_entry({{"kept", 2.0f}, {"edited", std::int8_t{1}}, {"removed", amqp::Timestamp{1}}});
  entry["arguments"] = json_util::parsed(R"({"added": "new", "edited": 9, "kept": 2})");
  const amqp::FieldTable table = arguments_of(entry).value();
  EXPECT_EQ(table.size(), 3u);
  EXPECT_NE(table.find("kept")->get_if<float>(), nullptr);
  EXPECT_EQ(table.as_integer("edited"), 9);
  EXPECT_EQ(table.as_string("added"), "new");
}

TEST(ExactArguments, ADamagedTableIsRefused) {
  boost::json::object entry = exported_entry({{"a", 1.5}});
  for (const char* damaged : {"5", R"("not base64")", R"("/w==")"}) {
    entry[exact_table_member] = json_util::parsed(damaged);
    EXPECT_FALSE(arguments_of(entry)) << damaged;
  }
}

}  // namespace
}  // namespace warren::http
