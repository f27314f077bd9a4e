#include <gtest/gtest.h>

#include "broker/amqp10_codec/message_decoder.h"
#include "broker/amqp10_codec/message_encoder.h"
#include "broker/base/mqtt_slice.h"
#include "broker/protocols/mqtt/codec/delivery_converter.h"
#include "broker/protocols/mqtt/codec/properties.h"
#include "broker/protocols/mqtt/codec/publish_converter.h"
#include "tests/unit/broker/amqp10_codec/wire_text.h"

namespace warren::mqtt {
namespace {

using amqp10::wire;

class MqttConversion : public testing::Test {
 protected:
  StoredMessage store(const Publish& publish) {
    const auto message = inbound.convert(publish, {"x", "a.b.c", "me", 10'000}).value();
    return {message.routing_key, message.raw_properties, message.native, message.body.view()};
  }
  Publish deliver(const StoredMessage& message, std::uint64_t now_ms = 0) {
    return outbound.convert(message, {Version::v5, "x", now_ms}).publish;
  }
  Publish from_amqp10(std::string_view text) {
    sections = wire(text);
    const std::string_view body = decoder.decode(sections).value();
    return deliver({"key", decoder.raw_properties(), decoder.native(), body});
  }

  PublishConverter inbound;
  DeliveryConverter outbound;
  amqp10::MessageDecoder decoder;
  std::string sections;
};

TEST_F(MqttConversion, TheStoredFormIsStable) {
  const std::string list = wire("23 0001 01 01 08 0001 'r'");
  const StoredMessage stored = store(
      {.topic = "a/b.c", .qos = 2, .retain = true, .message_expiry_s = 9, .properties = list});
  EXPECT_EQ(stored.native,
            wire("02 1e 3ec657af 05 'a/b.c' 02 'me' 01 'x' 09 904e 01 01 08 0001 'r'"));
  EXPECT_FALSE(read_mqtt_slice(stored.native.substr(0, 19)).has_value());
  EXPECT_EQ(outbound.convert(stored, {}).publisher_id, "me");
}

TEST_F(MqttConversion, TheExactTopicAppliesOnlyWithItsRoutingKey) {
  StoredMessage stored = store({.topic = "a/b.c"});
  EXPECT_EQ(deliver(stored).topic, "a/b.c");
  stored.routing_key = "dead";
  EXPECT_EQ(deliver(stored).topic, "");
}

TEST_F(MqttConversion, TheExpiryCountsDownUnlessTheExpirationIsRemoved) {
  StoredMessage stored = store({.topic = "a", .message_expiry_s = 9});
  EXPECT_EQ(deliver(stored, 5'000).message_expiry_s, 9u);
  EXPECT_EQ(deliver(stored, 13'500).message_expiry_s, 6u);
  EXPECT_EQ(deliver(stored, 99'000).message_expiry_s, 0u);
  const std::string none = wire("0000");
  stored.properties = none;
  EXPECT_FALSE(deliver(stored).message_expiry_s.has_value());
}

TEST_F(MqttConversion, TheExpiryDoesNotCountAStandstill) {
  Standstills standstills;
  standstills.add({Stamp(12'000), 86'000});
  const StoredMessage stored = store({.topic = "a", .message_expiry_s = 9});
  EXPECT_EQ(
      outbound.convert(stored, {Version::v5, "x", 99'000, &standstills}).publish.message_expiry_s,
      6u);
}

TEST_F(MqttConversion, HeadersAreUniqueButSubscribersGetEveryUserProperty) {
  const std::string list = wire(
      "26 0001 'k' 0001 '2' 26 0002 'CC' 0000 26 0001 'k' 0001 '1' 09 0001 ff"
      "26 0010 'x-reply-to-topic' 0000 08 0003 'r/s'");
  const StoredMessage stored =
      store({.topic = "a", .message_expiry_s = UINT32_MAX, .properties = list});
  const amqp::BasicProperties expected{
      .headers =
          amqp::FieldTable{{"k", "2"}, {"x-correlation-id", "\xff"}, {"x-reply-to-topic", "r.s"}},
      .delivery_mode = 1,
      .expiration = "315360000000"};
  EXPECT_EQ(stored.properties, amqp::encode_properties(expected));
  EXPECT_EQ(deliver(stored).properties, list);
}

TEST_F(MqttConversion, MetadataIsLimited) {
  const std::string text(UINT16_MAX, 'a');
  std::string list;
  append_property(list, {.name = "k", .value = text});
  EXPECT_TRUE(inbound.convert({.topic = "a", .properties = list}, {}).has_value());
  EXPECT_FALSE(inbound.convert({.topic = text, .properties = list}, {}).has_value());
}

TEST_F(MqttConversion, OnlyValidScalarHeadersBecomeUserProperties) {
  const std::string raw =
      amqp::encode_properties({.content_type = "\xff",
                               .headers = amqp::FieldTable{{"n", -5},
                                                           {"d", 1.5},
                                                           {"b", true},
                                                           {"bad", "\xff"},
                                                           {"table", amqp::FieldTable{}},
                                                           {"x-reply-to-topic", "#"}},
                               .expiration = "1"});
  const Publish publish = deliver({.properties = raw});
  EXPECT_EQ(publish.properties,
            wire("26 0001 'n' 0002 '-5' 26 0001 'd' 0003 '1.5' 26 0001 'b' 0004 'true'"));
  EXPECT_EQ(publish.message_expiry_s, 1u);
  EXPECT_EQ(publish.qos, 0);
}

TEST_F(MqttConversion, SimpleAmqp10ValuesAreUnwrapped) {
  EXPECT_EQ(from_amqp10("005377 a1 02 'hi'").payload, "hi");
  EXPECT_EQ(from_amqp10("005377 54 fb").payload, "-5");
  EXPECT_EQ(from_amqp10("005377 54 fb").properties, wire("01 01"));
  EXPECT_EQ(from_amqp10("005377 a0 02 'hi'").payload, "hi");
  EXPECT_EQ(from_amqp10("005377 a0 02 'hi'").properties, "");
  EXPECT_EQ(from_amqp10("005377 45").payload, wire("005377 45"));
  EXPECT_EQ(from_amqp10("005377 45").properties, wire("03 0019 'message/vnd.rabbitmq.amqp'"));
}

TEST_F(MqttConversion, OnlyValidTextBecomesAnAmqp10String) {
  const std::string list = wire("01 01");
  const StoredMessage stored = store({.topic = "a", .properties = list});
  const auto with_body = [&stored](std::string_view body) {
    return amqp10::encode_message(
        {.properties = stored.properties, .native = stored.native, .body = body});
  };
  EXPECT_TRUE(with_body("hi").ends_with(wire("005377 a1 02 'hi'")));
  EXPECT_TRUE(with_body("\xff").ends_with(wire("005375 a0 01 ff")));
}

}  // namespace
}  // namespace warren::mqtt
