#include <gtest/gtest.h>

#include "broker/amqp10_codec/annotations.h"
#include "broker/amqp10_codec/field_conversion.h"
#include "broker/amqp10_codec/message_decoder.h"
#include "broker/amqp10_codec/message_encoder.h"
#include "broker/amqp10_codec/percent_encoding.h"
#include "broker/amqp_codec/death.h"
#include "tests/unit/broker/amqp10_codec/wire_text.h"

namespace warren::amqp10 {
namespace {

const std::string data_section = wire("005375 a004 'body'");
constexpr char uuid_urn[] = "urn:uuid:00010203-0405-0607-0809-0a0b0c0d0eff";

std::string annotated(std::size_t count, std::string_view entries) {
  return compound("005372 d1", count, wire(entries));
}

struct Published {
  explicit Published(const std::string& payload) {
    MessageDecoder decoder;
    body = decoder.decode(payload).value();
    properties = decoder.raw_properties();
    native = decoder.native();
  }
  amqp::BasicProperties view() const { return amqp::decode_properties(properties).value(); }
  std::string delivered() const { return encode_message({"ex", "key", properties, native, body}); }

  std::string body, properties, native;
};

std::string refusal_of(const std::string& payload) {
  return condition_of(MessageDecoder().decode(payload));
}

TEST(Amqp10Message, TheBareMessageSurvivesAnySplitInBothDirections) {
  const std::string bare = compound("005373 d0", 2, wire("b1 00000002 'id' 40")) +
                           wire(
                               "005375 b0 00000002 'ab' 005375 a000 00 a310 'amqp:data:binary' "
                               "a003 'cde' 005378 c10100");
  const std::string payload = wire("00537045 005371 c10100") + bare;
  MessageDecoder decoder;
  MessageEncoder encoder;
  for (std::size_t step = 1; step <= payload.size(); ++step) {
    std::string body;
    decoder.begin();
    for (std::size_t at = 0; at < payload.size(); at += step)
      ASSERT_TRUE(decoder.add(payload.substr(at, step), body));
    ASSERT_TRUE(decoder.finish());
    ASSERT_EQ(body, "abcde");

    amqp::OutputBuffer out;
    encoder.begin({.properties = decoder.raw_properties(),
                   .native = decoder.native(),
                   .body_bytes = body.size(),
                   .annotate_route = false});
    for (std::size_t at = 0; encoder.remaining() > 0;) {
      const Bytes part(body.substr(at, 1 + step % 3));
      at += encoder.write(out, std::min(step, encoder.writable(part.size())), part);
    }
    EXPECT_EQ(out.to_string(), wire("005370 c005 04 42 40 40 41") + bare) << step;
  }
}

TEST(Amqp10Message, HasAStableStoredFormAndDoesNotCopyItsBody) {
  const std::string payload = wire("005370 c002 01 41 005372 c10100 00537345") + data_section;
  MessageDecoder decoder;
  EXPECT_TRUE(decoder.decode(payload).value().data() == &payload[payload.size() - 4]);
  EXPECT_EQ(decoder.native(), wire("01 005372 c10100 00537345 005375 a004"));
  EXPECT_EQ(decoder.raw_properties(), wire("1000 02"));
}

TEST(Amqp10Message, OtherBodiesStayEncodedAndSurviveA091Client) {
  for (const char* body : {"005377 005301 a102'hi' 005378 c10100", "00537645 00537645"}) {
    Published message(wire(body));
    EXPECT_EQ(message.body, wire(body));
    EXPECT_TRUE(message.view().type == "amqp-1.0");
    EXPECT_TRUE(message.delivered().ends_with("key" + wire(body)));
    message.native.clear();
    EXPECT_TRUE(message.delivered().ends_with("key" + wire(body)));
    message.body = "body";
    EXPECT_TRUE(message.delivered().ends_with(data_section));
  }
}

// Delivers a body in parts, of which the encoder sees `known` bytes in advance.
std::string delivered_in_parts(const std::string& body, std::size_t known) {
  const std::string properties = amqp::encode_properties({.type = "amqp-1.0"});
  MessageEncoder encoder;
  encoder.begin({.routing_key = "key", .properties = properties, .body_bytes = body.size()});
  EXPECT_GT(encoder.wanted_body_start(), 0u);
  EXPECT_EQ(encoder.writable(body.size()), 0u);
  const std::uint64_t largest = encoder.largest_size();
  encoder.set_body_start(std::string_view(body).substr(0, known));
  EXPECT_LE(encoder.remaining(), largest);
  amqp::OutputBuffer out;
  encoder.write(out, encoder.writable(body.size()), Bytes::copy_of(body));
  return out.to_string();
}

TEST(Amqp10Message, AnEncodedBodyInPartsSurvivesA091Client) {
  const std::string value = wire("005377") + long_binary(5000), footer = wire("005378 c10100");
  EXPECT_TRUE(delivered_in_parts(value, 1024).ends_with("key" + value));
  const std::string described = wire("005377 00 a303'a:b'") + long_binary(5000);
  EXPECT_TRUE(delivered_in_parts(described, 1024).ends_with("key" + described));
  EXPECT_TRUE(delivered_in_parts(value + footer, 6000).ends_with("key" + value + footer));
}

TEST(Amqp10Message, ABodyInPartsCannotAddOrTruncateSections) {
  const std::string value = wire("005377") + long_binary(5000), properties = wire("00537345");
  for (const std::string& body : {properties + value, value + properties, value.substr(0, 4000)})
    for (const std::size_t known : {1024, 6000}) {
      const std::string payload = delivered_in_parts(body, known);
      EXPECT_TRUE(decode_sections(payload).value().body.as_binary() == body);
    }
}

TEST(Amqp10Message, RefusesMalformedSections) {
  for (const char* bad :
       {"", "00537045", "40", "00537945", "005375 a002'x'", "00537740 0053", "005375 a100",
        "005375 0044 a000", "00537740 00537740", "005375a000 00537645",
        "00537345 00537045 00537740", "005378 c10100", "005374 c1020140 00537740",
        "005370 c0020143 00537740", "005375a000 005378 c1020140"})
    EXPECT_EQ(refusal_of(wire(bad)), condition::decode_error) << bad;
}

TEST(Amqp10Message, RefusesAUserIdThatCouldNotBeVerified) {
  EXPECT_EQ(refusal_of(compound("005373 d0", 2, wire("40") + long_binary(256)) + data_section),
            condition::decode_error);
}

TEST(Amqp10Message, AJmsMessageNeedsNoBody) {
  const std::string payload = Published(annotated(2, "a312 'x-opt-jms-msg-type' 5100")).delivered();
  EXPECT_EQ(decode_sections(payload).value().body_kind, Descriptor::unknown);
}

TEST(Amqp10Message, LimitsEverythingButTheBody) {
  EXPECT_EQ(refusal_of(wire("005375") + long_binary(2 * metadata_bytes_limit)), "ok");
  EXPECT_EQ(refusal_of(wire("005374 d1 00020000")), condition::message_size_exceeded);
  std::string many;
  for (std::size_t i = 0; i <= metadata_bytes_limit / 5; ++i)
    many += data_section;
  EXPECT_EQ(refusal_of(many), condition::message_size_exceeded);
  // Each of these takes nine bytes as a 0-9-1 value.
  const std::string zeros = compound("d0", 20000, std::string(20000, '\x44'));
  EXPECT_EQ(refusal_of(compound("005372 d1", 2, wire("a303'x-a'") + zeros) + data_section),
            condition::message_size_exceeded);
}

TEST(Amqp10Message, ASliceThatDoesNotMatchTheBodyIsNotUsedToFrameIt) {
  Published message(wire("005375 a001'x'"));
  message.body = "body";
  EXPECT_TRUE(message.delivered().ends_with("key" + data_section));
}

TEST(Amqp10Conversion, DerivesThe091Properties) {
  const Published message(
      compound("005370 d0", 3, wire("41 5007 5264")) +
      annotated(6, "a304'x-cc' c00401a101'k' a30c'x-basic-type' a101't' a305'other' 41") +
      compound("005373 d0", 11,
               wire("98 000102030405060708090a0b0c0d0eff a001'u' 40 40 a10d'/queues/a%20b' "
                    "a001'c' a303'a/b' a301'z' 40 830000000000000bb9 a101'g'")) +
      compound("005374 d1", 6, wire("a101'n' 5305 a103'BCC' a100 a101'd' 7400000000")) +
      data_section);
  const amqp::BasicProperties expected{
      .content_type = "a/b",
      .content_encoding = "z",
      .headers = amqp::FieldTable{{"CC", amqp::FieldArray{{amqp::FieldValue("k")}}},
                                  {"x-correlation-id", amqp::ByteArray{"c"}},
                                  {"n", std::int64_t{5}}},
      .delivery_mode = 2,
      .priority = 7,
      .reply_to = "a b",
      .expiration = "100",
      .message_id = uuid_urn,
      .timestamp = amqp::Timestamp{3},
      .type = "t",
      .user_id = "u",
      .app_id = "g"};
  EXPECT_EQ(message.properties, amqp::encode_properties(expected));

  const std::string converted = encode_message({.properties = message.properties, .body = "body"});
  EXPECT_EQ(Published(converted).properties, message.properties);
  const Sections sections = decode_sections(converted).value();
  EXPECT_EQ(sections.properties.message_id.type(), Type::uuid);
  EXPECT_TRUE(sections.properties.reply_to == "/queues/a%20b");
  EXPECT_EQ(sections.application_properties.items().remaining(), 2u);
}

TEST(Amqp10Conversion, AdaptsValuesThatAmqp10CannotHold) {
  const std::string raw =
      amqp::encode_properties({.content_type = "\xff",
                               .headers = amqp::FieldTable{{"bytes", "\xff"},
                                                           {"decimal", amqp::Decimal{1, 15}},
                                                           {"table", amqp::FieldTable()}},
                               .expiration = "5000000000"});
  const std::string payload = encode_message({.properties = raw});
  const Sections sections = decode_sections(payload).value();
  EXPECT_EQ(sections.header.ttl, UINT32_MAX);
  EXPECT_FALSE(sections.properties.content_type);
  EXPECT_EQ(sections.application_properties.find("bytes").type(), Type::binary);
  EXPECT_EQ(sections.application_properties.find("decimal").as_double(), 1.5);
  EXPECT_TRUE(sections.application_properties.find("table").is_null());
}

TEST(Amqp10Conversion, FieldTablesKeepTheirTypes) {
  const amqp::FieldTable table{{"V", amqp::Void{}},
                               {"t", true},
                               {"b", std::int8_t{-1}},
                               {"B", std::uint8_t{200}},
                               {"s", std::int16_t{-2}},
                               {"u", std::uint16_t{3}},
                               {"I", -4},
                               {"i", 5u},
                               {"l", std::int64_t{-6}},
                               {"f", 1.5f},
                               {"d", 2.5},
                               {"T", amqp::Timestamp{7}},
                               {"F", amqp::FieldTable{{"S", "text"}}}};
  std::string map;
  Writer writer(map);
  write_field_table(writer, table);
  EXPECT_TRUE(to_field_table(Value::of(map)) == table);
}

TEST(Amqp10Conversion, ADeadLetterHasItsHistoryAndNoTtl) {
  Published message(compound("005370 d0", 3, wire("41 40 5264")) +
                    annotated(4, "a312'x-last-death-queue' a103'old' a30a'x-exchange' a103'old'") +
                    data_section);
  message.properties =
      amqp::with_death(message.properties, {"q", "expired", 9, "e", "k"}, false, true).raw;
  const std::string payload = message.delivered();
  EXPECT_FALSE(payload.contains("old"));
  const Sections sections = decode_sections(payload).value();
  EXPECT_FALSE(sections.header.ttl);
  EXPECT_EQ(sections.message_annotations.find("x-last-death-queue").content(), "q");
  const Value deaths = sections.message_annotations.find("x-opt-deaths");
  EXPECT_EQ(deaths.type(), Type::array);
  const Value death = deaths.items().next();
  EXPECT_EQ(encode_value(death.find("reason")), wire("a307'expired'"));
  EXPECT_EQ(death.find("ttl").as_unsigned(), 100u);
  EXPECT_EQ(death.find("first-time").as_timestamp(), 9000);
  EXPECT_EQ(Published(payload).properties, message.properties);
}

TEST(Amqp10Annotations, ReplaceThoseOfThePublisherInBothProtocols) {
  Published message(annotated(4, "a303'x-a' 5301 a303'x-b' 5302") + data_section);
  const std::string outcome = compound("d1", 4, wire("a103'x-a' 5303 a307'x-death' 45"));
  const std::string added = encode_annotations(Value::of(outcome)).value();
  message.properties = annotate_properties(message.properties, added);
  message.native = annotate_native(message.native, added);
  EXPECT_EQ(message.view().headers->as_integer("x-a"), 3);
  EXPECT_FALSE(message.view().headers->contains("x-death"));
  EXPECT_EQ(message.native, wire("01 005372 c10f04 a303'x-a' 5303 a303'x-b' 5302 005375 a004"));
}

TEST(Amqp10Annotations, AreBounded) {
  const auto map = [](const char* key, std::size_t size) {
    return compound("d1", 2, wire(key) + long_binary(size));
  };
  EXPECT_EQ(condition_of(encode_annotations(Value::of(map("a301'a'", 1)))),
            condition::invalid_field);
  EXPECT_EQ(condition_of(encode_annotations(Value::of(map("a303'x-a'", annotation_bytes_limit)))),
            condition::resource_limit_exceeded);
  const Published full(wire("005372") + map("a303'x-a'", metadata_bytes_limit - 100) +
                       data_section);
  EXPECT_TRUE(annotate_native(full.native, map("a303'x-b'", 200)) == full.native);
  EXPECT_TRUE(annotate_properties(full.properties, map("a303'x-b'", 200)) == full.properties);
}

TEST(Amqp10PercentEncoding, EscapesReservedCharactersAndRefusesBadEscapes) {
  EXPECT_EQ(percent_encode("a-._~/ +\xc3\xa9"), "a-._~%2F%20%2B%C3%A9");
  EXPECT_TRUE(percent_decode("a%2f+%C3%a9") == "a/+\xc3\xa9");
  for (const char* bad : {"%", "%2", "%2x", "%-1", "%ff"})
    EXPECT_FALSE(percent_decode(bad)) << bad;
}

}  // namespace
}  // namespace warren::amqp10
