#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "broker/protocols/kafka/codec/bearer_token.h"
#include "broker/protocols/kafka/codec/request_list.h"
#include "tests/support/kafka_samples.h"

namespace warren::kafka {
namespace {

using namespace std::string_literals;

struct CodecSample {
  static constexpr Api api{.key = 99, .name = "Sample", .min = 0, .max = 2, .flexible = 2};
  struct Element {
    std::int8_t number = 0;
    static void fields(auto& self, auto& io) { io(self.number); }
  };

  std::int16_t negative = 0;
  std::optional<std::string> absent;
  std::string_view name;
  std::vector<Element> elements;
  std::int32_t later = 7;

  static void fields(auto& self, auto& io) {
    io(self.negative, self.absent, self.name, self.elements);
    io.since(1, self.later);
  }
};

template <typename Request>
bool decodes(const std::string& body, Version version) {
  Request request;
  return decode_request({.version = version, .rest = Bytes(body)}, request).has_value();
}

TEST(KafkaCodec, WritesClassicAndFlexibleVersions) {
  const CodecSample sample{-2, std::nullopt, "ab", {{9}}, 1};
  EXPECT_EQ(tests::encode_kafka_body(sample, 0), "\xff\xfe\xff\xff\0\2ab\0\0\0\1\x09"s);
  EXPECT_EQ(tests::encode_kafka_body(sample, 2), "\0\xff\xfe\0\3ab\2\x09\0\0\0\0\1\0"s);
}

TEST(KafkaCodec, AFieldThatAVersionLacksKeepsItsDefault) {
  CodecSample sample;
  const RequestFrame frame{.rest = Bytes("\xff\xfe\xff\xff\0\2ab\0\0\0\0"s)};
  ASSERT_TRUE(decode_request(frame, sample));
  EXPECT_EQ(sample.negative, -2);
  EXPECT_EQ(sample.absent, std::nullopt);
  EXPECT_EQ(sample.name, "ab");
  EXPECT_EQ(sample.later, 7);
}

TEST(KafkaCodec, SkipsUnknownTaggedFields) {
  CodecSample sample;
  const RequestFrame frame{.version = 2,
                           .rest = Bytes("\1\x63\1x\0\0\0\1\2\x09\1\x08\2yz\0\0\0\4\0"s)};
  ASSERT_TRUE(decode_request(frame, sample));
  EXPECT_EQ(sample.elements.at(0).number, 9);
  EXPECT_EQ(sample.later, 4);
}

TEST(KafkaCodec, RefusesImpossibleLengths) {
  EXPECT_TRUE(decodes<CodecSample>("\0\0\xff\xff\0\0\0\0\0\0"s, 0));
  EXPECT_FALSE(decodes<CodecSample>("\0\0\xff\xff\xff\xff\0\0\0\0"s, 0)) << "a null name";
  EXPECT_FALSE(decodes<CodecSample>("\0\0\xff\xff\0\0\x7f\xff\xff\xff"s, 0)) << "too many";
  EXPECT_FALSE(decodes<CodecSample>("\0\0\0\0\x81\x80\x80\x80\x10\1\0\0\0\0\0"s, 2)) << "33 bits";
  const auto with_name = [](const std::string& length, std::size_t bytes) {
    return decodes<CodecSample>("\0\0\0\0"s + length + std::string(bytes, 'n') + "\1\0\0\0\0\0"s,
                                2);
  };
  EXPECT_TRUE(with_name("\x80\x80\2", 32767));
  EXPECT_FALSE(with_name("\x81\x80\2", 32768));
}

struct CodecStrings {
  static constexpr Api api{.key = 99, .name = "Strings", .flexible = 0};
  std::vector<std::string> names;
  static void fields(auto& self, auto& io) { io(self.names); }
};

TEST(KafkaCodec, BoundsTheMemoryOfManySmallElements) {
  EXPECT_TRUE(decodes<CodecStrings>("\0\x81\x08"s + std::string(1u << 10, '\1') + '\0', 0));
  EXPECT_FALSE(decodes<CodecStrings>("\0\x81\x80\x40"s + std::string(1u << 20, '\1') + '\0', 0));
}

TEST(KafkaCodec, EveryVersionOfEveryRequestSurvivesEncodingAndNoneSurvivesACut) {
  std::set<std::int16_t> keys;
  for_each_request([&]<typename Request>(std::type_identity<Request>) {
    EXPECT_TRUE(keys.insert(Request::api.key).second) << Request::api.name;
    for (Version version = Request::api.min; version <= Request::api.max; ++version) {
      SCOPED_TRACE(std::string(Request::api.name) + " " + std::to_string(version));
      const std::string body = tests::sample_kafka_body<Request>(version);
      const RequestFrame frame{.version = version, .rest = Bytes(body)};
      Request decoded;
      ASSERT_TRUE(decode_request(frame, decoded));
      EXPECT_EQ(tests::encode_kafka_body(decoded, version), body);
      for (std::size_t size = 0; size < body.size(); ++size)
        ASSERT_FALSE(decodes<Request>(body.substr(0, size), version)) << size;
    }
  });
}

TEST(KafkaFrames, OnlyApiVersionsHasNoTagsInAFlexibleResponseHeader) {
  const ResponseFrame versions =
      encode_response(ApiVersionsRequest::api, 3, 1, ApiVersionsResponse{});
  EXPECT_EQ(versions.bytes.joined(), "\0\0\0\x0c\0\0\0\1\0\0\1\0\0\0\0\0"s);
  const ResponseFrame sasl = encode_response(
      SaslAuthenticateRequest::api, 2, 1, SaslAuthenticateResponse{ErrorCode::illegal_sasl_state});
  EXPECT_THAT(sasl.bytes.joined(), testing::StartsWith("\0\0\0\x12\0\0\0\1\0\0\x22"s));
  EXPECT_EQ(sasl.first_error, ErrorCode::illegal_sasl_state);
}

TEST(KafkaPieces, KeepsLargeSlicesInPlaceWithoutACopy) {
  const Bytes large(std::string(1000, 'x'));
  Pieces inner, outer;
  inner.append("a");
  inner.append(large);
  inner.append(Bytes::copy_of("b"));
  outer.append("<");
  outer.append(inner);
  ASSERT_EQ(outer.insertions().size(), 1u);
  EXPECT_EQ(outer.insertions()[0].slice.data(), large.data());
  EXPECT_EQ(outer.joined(), "<a" + std::string(1000, 'x') + "b");
  EXPECT_EQ(outer.size(), 1003u);
}

TEST(KafkaBearerToken, HasATokenAndOptionallyAVhost) {
  EXPECT_EQ(parse_bearer_token("n,,\1auth=Bearer abc\1\1").value().vhost, std::nullopt);
  const BearerToken full =
      parse_bearer_token("n,a=me,\1auth=bearer  a=c\1other=1\1vhost=shop\1\1").value();
  EXPECT_EQ(full.token, "a=c");
  EXPECT_EQ(full.vhost, "shop");
  for (const char* message :
       {"", "\1", "n,,\1\1", "n,,\1auth=Bearer abc\1", "n,,\1auth=Bearer \1\1",
        "n,,\1auth=Basic abc\1\1", "n,,\1auth=Bearer a\1x\1\1"})
    EXPECT_FALSE(parse_bearer_token(message)) << message;
}

}  // namespace
}  // namespace warren::kafka
