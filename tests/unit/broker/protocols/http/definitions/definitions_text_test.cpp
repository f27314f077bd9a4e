#include "broker/protocols/http/definitions/definitions_text.h"

#include <gtest/gtest.h>

#include <boost/json/serialize.hpp>

#include "broker/protocols/http/definitions/import.h"
#include "broker/protocols/http/definitions/json_scan.h"

namespace warren::http {
namespace {

TEST(JsonScan, CountsNoPunctuationInsideStrings) {
  EXPECT_EQ(count_values(R"({"a":[1,2]})"), 5u);
  EXPECT_EQ(count_values(R"(["\\",",\",[{:"])"), 3u);
  EXPECT_EQ(count_values(R"([",,,\)"), 2u) << "it ends within a string";
}

TEST(JsonScan, SplitsAnObjectIntoKeysAndValues) {
  JsonParts parts(R"( { "a\"" : [1,{"]":"}"}] ,"b":-1e3,"c":"\\", "d":null})");
  for (const char* part : {R"("a\"")", R"([1,{"]":"}"}])", R"("b")", "-1e3", R"("c")", R"("\\")",
                           R"("d")", "null", "", ""})
    EXPECT_EQ(parts.next(), part);
}

TEST(DefinitionsText, RefusesWhatAParsedFileIsRefusedForInTheSameWords) {
  for (const char* text : {"[]", "\"}\"", " ", "{", "{} x", "{\n\"queues\": [{},]}", "{'a':1}",
                           "{\"a\":\"\xff\"}", R"({"queues":{}})", R"({"queues":[{},3]})"}) {
    const auto scanned = DefinitionsText::scan(text);
    ASSERT_FALSE(scanned) << text;
    EXPECT_EQ(scanned.error(), parse_definitions(text).error());
  }
}

TEST(DefinitionsText, RefusesEmptyFilesAndOtherDocuments) {
  const auto expect_refusal = [](const char* text, const char* words) {
    const auto scanned = DefinitionsText::scan(text);
    ASSERT_FALSE(scanned) << text;
    EXPECT_TRUE(scanned.error().contains(words)) << scanned.error();
    EXPECT_EQ(scanned.error(), parse_definitions(text).error());
  };
  for (const char* text : {"", " \r\n", "\xef\xbb\xbf", "\xef\xbb\xbf\n"})
    expect_refusal(text, "is empty");
  expect_refusal(R"({"error":"not_authorised"})", R"(it has "error", but no section)");
  expect_refusal(R"({"definitions":{"queues":[{}]}})", R"("definitions")");
  expect_refusal(R"({"rabbitmq_version":"4.2.0","listeners":[{}]})", R"("listeners")");
  const auto form = DefinitionsText::scan(
      "--b\r\nContent-Disposition: form-data; name=\"file\"\r\n\r\n\r\n--b--");
  ASSERT_FALSE(form);
  EXPECT_TRUE(form.error().contains("is empty"));
}

TEST(DefinitionsText, AcceptsFilesThatDefineNothing) {
  for (const char* text : {"{}", R"({"rabbit_version":"3.8.0"})", R"({"note":"x","queues":[]})"}) {
    EXPECT_TRUE(DefinitionsText::scan(text)) << text;
    EXPECT_TRUE(parse_definitions(text)) << text;
  }
}

TEST(DefinitionsText, ParsesOnlyWhatEntriesNeedOfTheFile) {
  const auto file =
      DefinitionsText::scan(
          "\xef\xbb\xbf"
          R"({"queues":[{}],"qu\u0065ues":[{"name":"a"},{"name":"b"}],"users":null,)"
          R"("Queues":[1,2],"policies":[{"name":"p"}],"product_name":"Warren","explanation":"x"})")
          .value();
  EXPECT_EQ(file->entries("queues")->count, 2u);
  EXPECT_EQ(file->entries("users"), nullptr);
  EXPECT_EQ(boost::json::serialize(file->parse_outline()),
            R"({"Queues":{},"policies":[{"name":"p"}],"product_name":"Warren"})");
}

TEST(DefinitionsText, ManyEntriesNeedLittleMoreThanTheirTextAndLargeOnesGoOneAtATime) {
  std::string text = R"({"queues":[{})";
  for (int i = 0; i < 100'000; ++i)
    text += R"(,{"name":"q","durable":true,"arguments":{}})";
  const auto many = DefinitionsText::scan(text + "]}").value();
  EXPECT_EQ(many->window(64), 64u);
  EXPECT_LT(many->memory_needed(64), text.size() + (1u << 20));
  const auto large =
      DefinitionsText::scan(text + R"(,{"name":")" + std::string(1u << 20, 'q') + "\"}]}");
  EXPECT_EQ(large.value()->window(64), 1u);
}

}  // namespace
}  // namespace warren::http
