#include <gtest/gtest.h>

#include "broker/protocols/mqtt/codec/decode.h"
#include "broker/protocols/mqtt/codec/encode.h"
#include "broker/protocols/mqtt/codec/wire.h"
#include "tests/unit/broker/amqp10_codec/wire_text.h"

namespace warren::mqtt {
namespace {

using amqp10::wire;

// Inserts the Remaining Length after the first byte.
std::string framed(std::string_view text) {
  const std::string bytes = wire(text);
  return bytes.substr(0, 1) + static_cast<char>(bytes.size() - 1) + bytes.substr(1);
}

Packet first_packet(std::string_view bytes) {
  return peek_packet(bytes, largest_packet_bytes).value().value();
}

std::string encoded(const auto&... arguments) {
  amqp::OutputBuffer out;
  encode(out, arguments...);
  return out.to_string();
}

ReasonCode code_of(const auto& decoded) {
  return decoded ? ReasonCode::success : decoded.error().code;
}

ReasonCode verdict(std::string_view text, Version version = Version::v5) {
  const std::string bytes = framed(text);
  const auto peeked = peek_packet(bytes, largest_packet_bytes);
  if (!peeked) return peeked.error().code;
  const Packet& packet = peeked->value();
  if (packet.type == PacketType::connect) return code_of(decode_connect(packet));
  if (packet.type == PacketType::publish) return code_of(decode_publish(packet, version));
  if (packet.type == PacketType::subscribe) return code_of(decode_subscribe(packet, version));
  if (packet.type == PacketType::unsubscribe) return code_of(decode_unsubscribe(packet, version));
  if (packet.type == PacketType::disconnect) return code_of(decode_disconnect(packet, version));
  if (packet.type == PacketType::pingreq) return ReasonCode::success;
  return code_of(decode_ack(packet, version));
}

TEST(MqttPackets, TheFixedHeaderTellsTheSizeBeforeTheContentArrives) {
  for (const char* start : {"", "30", "30 80", "30 ff ff ff"})
    EXPECT_FALSE(peek_packet(wire(start), 10).value().has_value()) << start;
  EXPECT_EQ(first_packet(wire("30 ff ff ff 7f")).size(), largest_packet_bytes);
  EXPECT_EQ(code_of(peek_packet(wire("30 80 01"), 131)), ReasonCode::success);
  EXPECT_EQ(code_of(peek_packet(wire("30 80 01"), 130)), ReasonCode::packet_too_large);
  EXPECT_EQ(code_of(peek_packet(wire("30 80 80 80 80"), 10)), ReasonCode::malformed_packet);
}

TEST(MqttPackets, AConnectHasItsPropertiesWillAndAccount) {
  const std::string bytes = framed(
      "10 0004 'MQTT' 05 f6 003c 14 21 0002 27 00000400 22 0003 11 00000009 19 01 17 00 0002 'id'"
      "0c 01 01 02 00000007 18 00000005 0001 't' 0003 'bye' 0001 'u' 0001 ff");
  const Connect connect = decode_connect(first_packet(bytes)).value();
  EXPECT_EQ(connect.keep_alive_s, 60);
  EXPECT_EQ(connect.receive_maximum, 2);
  EXPECT_EQ(connect.maximum_packet_size, 1024u);
  EXPECT_EQ(connect.topic_alias_maximum, 3);
  EXPECT_EQ(connect.session_expiry_s, 9u);
  EXPECT_EQ(connect.client_id, "id");
  EXPECT_EQ(connect.password, "\xff");
  ASSERT_TRUE(connect.clean_start && connect.will && connect.will->message.retain);
  EXPECT_EQ(connect.will->delay_s, 5u);
  EXPECT_EQ(connect.will->message.qos, 2);
  EXPECT_EQ(connect.will->message.message_expiry_s, 7u);
  EXPECT_EQ(connect.will->message.payload, "bye");
  EXPECT_EQ(encoded(connect), bytes);
}

TEST(MqttPackets, OnlyVersion31MayOmitAnAnnouncedUser) {
  EXPECT_EQ(verdict("10 0006 'MQIsdp' 03 c2 0000 0001 'a'"), ReasonCode::success);
  EXPECT_EQ(verdict("10 0004 'MQTT' 04 c2 0000 0001 'a'"), ReasonCode::malformed_packet);
}

TEST(MqttPackets, FlagsWithoutAMeaningAreIgnored) {
  for (const char* text :
       {"60 0001", "4f 0001", "cf", "ef", "8b 0000 0001 'a' 01", "ab 0000 0001 'a' 01",
        "32 0001 'a' 0000", "40 0000", "82 0001 0001 'a' 01 00", "10 0004 'MQTT' 04 3b 0000 0000"})
    EXPECT_EQ(verdict(text, Version::v3_1_1), ReasonCode::success) << text;
  const std::string publish = framed("38 0001 'a' 00");
  EXPECT_FALSE(decode_publish(first_packet(publish), Version::v5).value().duplicate);
  const std::string subscribe = framed("82 0001 0001 'a' fd");
  const Subscribe request = decode_subscribe(first_packet(subscribe), Version::v3_1_1).value();
  EXPECT_EQ(request.entries.at(0).options.qos, 1);
  EXPECT_FALSE(request.entries.at(0).options.no_local);
}

TEST(MqttPackets, MalformedOnesAreRefused) {
  for (const char* text : {"00 0001",                         // type 0
                           "c0 00",                           // a ping with content
                           "36 0001 'a' 0001 00",             // QoS 3
                           "80 0001 00 0001 'a' 00",          // SUBSCRIBE without its flag
                           "11 0004 'MQTT' 04 02 0000 0000",  // CONNECT with a flag
                           "30 0005 'a' 00",                  // truncated
                           "30 0001 00 00",                   // NUL
                           "30 0003 eda080 00",               // a surrogate
                           "30 0001 'a' 02 7f 00",            // an unknown property
                           "30 0001 'a' 02 02 00",            // a truncated property
                           "30 0001 'a' 03 21 0001",          // a property of CONNECT
                           "30 0001 'a' 06 26 0001 ff 0000",  // not UTF-8
                           "40 0001 00 00 00",                // an extra byte
                           "10 0002 'hj' 04 02 0000 0000",    // another protocol
                           "10 0004 'MQTT' 04 1e 0000 0000 0001 'a' 0000"})  // Will QoS 3
    EXPECT_EQ(verdict(text), ReasonCode::malformed_packet) << text;
  for (const char* text : {"e0 00", "40 0001 00", "a2 0001 0001 'a' 00 01"})
    EXPECT_EQ(verdict(text, Version::v3_1_1), ReasonCode::malformed_packet) << text;
}

TEST(MqttPackets, ForbiddenValuesAreProtocolErrors) {
  for (const char* text : {"34 0001 'a' 0000 00",           // packet id 0 at QoS 2
                           "30 0000 00",                    // neither topic nor alias
                           "30 0001 'a' 02 01 02",          // Payload Format Indicator 2
                           "30 0001 'a' 04 01 01 01 01",    // a repeated property
                           "30 0001 'a' 02 0b 01",          // a subscription identifier
                           "30 0001 'a' 04 08 0001 '#'",    // a wildcard in the Response Topic
                           "82 0001 00", "a2 0001 00",      // no filter
                           "82 0001 02 0b 00 0001 'a' 00",  // subscription identifier 0
                           "82 0001 00 0001 'a' 30",        // Retain Handling 3
                           "10 0004 'MQTT' 05 02 0000 03 21 0000 0000",   // Receive Maximum 0
                           "10 0004 'MQTT' 05 02 0000 03 16 0000 0000"})  // data without a method
    EXPECT_EQ(verdict(text), ReasonCode::protocol_error) << text;
}

TEST(MqttPackets, SomeErrorsHaveTheirOwnCode) {
  using enum ReasonCode;
  EXPECT_EQ(verdict("30 0003 'a/+' 00"), topic_name_invalid);
  EXPECT_EQ(verdict("10 0004 'MQTT' 04 06 0000 0000 0001 '#' 0000"), topic_name_invalid);
  EXPECT_EQ(verdict("30 0001 'a' 03 23 0000"), topic_alias_invalid);
  EXPECT_EQ(verdict("10 0004 'MQTT' 06"), unsupported_protocol_version);
  EXPECT_EQ(verdict("10 0004 'MQTT' 03"), unsupported_protocol_version);
  EXPECT_EQ(verdict("10 0004 'MQTT' 04 42 0000 0000 0001 'p'"), bad_user_name_or_password);
}

TEST(MqttPackets, TheNumberOfFiltersIsLimited) {
  Unsubscribe request{1, std::vector<std::string_view>(filters_per_packet_limit, "a")};
  const auto result = [&request] {
    return code_of(decode_unsubscribe(first_packet(encoded(Version::v5, request)), Version::v5));
  };
  EXPECT_EQ(result(), ReasonCode::success);
  request.filters.emplace_back("b");
  EXPECT_EQ(result(), ReasonCode::quota_exceeded);
}

TEST(MqttPackets, APublishIsDecodedBeforeItsPayloadIsComplete) {
  const std::string bytes = framed("3b 0001 'a' 0007 03 23 0002 'payload'");
  for (std::size_t size = 2; size <= bytes.size(); ++size) {
    const Packet packet = first_packet(std::string_view(bytes).substr(0, size));
    ASSERT_EQ(has_publish_head(packet, Version::v5), size >= 11) << size;
    if (size < 11) continue;
    const Publish publish = decode_publish(packet, Version::v5).value();
    EXPECT_TRUE(publish.retain && publish.duplicate && publish.qos == 1);
    EXPECT_TRUE(publish.packet_id == 7 && publish.topic_alias == 2);
    EXPECT_EQ(publish.payload, bytes.substr(11, size - 11));
  }
}

TEST(MqttPackets, HugePropertiesAreRefusedBeforeTheyArrive) {
  const std::string start = wire("30 ffff7f 0001 'a' 808008");
  ASSERT_TRUE(has_publish_head(first_packet(start), Version::v5));
  EXPECT_EQ(code_of(decode_publish(first_packet(start), Version::v5)),
            ReasonCode::packet_too_large);
}

TEST(MqttPackets, APublishForwardsOnlyThePropertiesOfTheMessage) {
  const std::string list = wire("23 0009 01 01 02 00000063");
  const std::uint32_t ids[] = {1, 128};
  const Publish publish{.topic = "a",
                        .qos = 2,
                        .packet_id = 3,
                        .message_expiry_s = 4,
                        .properties = list,
                        .subscription_ids = ids,
                        .payload = "x"};
  EXPECT_EQ(encoded(Version::v5, publish),
            framed("34 0001 'a' 0003 0c 01 01 02 00000004 0b 01 0b 8001 'x'"));
  EXPECT_EQ(encoded(Version::v3_1_1, publish), framed("34 0001 'a' 0003 'x'"));
  EXPECT_EQ(publish_size(Version::v5, publish, 109), 129u);
  EXPECT_EQ(publish_size(Version::v5, publish, 110), 131u);
}

TEST(MqttPackets, ASubscribeHasOptionsForEachFilter) {
  const std::string bytes = framed("82 0001 03 0b 8001 0001 'a' 26 0001 '#' 08");
  const Subscribe subscribe = decode_subscribe(first_packet(bytes), Version::v5).value();
  EXPECT_EQ(subscribe.subscription_id, 128u);
  ASSERT_EQ(subscribe.entries.size(), 2u);
  EXPECT_EQ(subscribe.entries[0].options,
            (SubscriptionOptions{2, true, false, RetainHandling::do_not_send}));
  EXPECT_EQ(subscribe.entries[1].options, SubscriptionOptions{.retain_as_published = true});
  EXPECT_EQ(encoded(Version::v5, subscribe), bytes);
}

TEST(MqttPackets, OlderVersionsGetTheirOwnCodes) {
  using enum ReasonCode;
  constexpr Version old = Version::v3_1_1;
  EXPECT_EQ(encoded(old, Connack{bad_user_name_or_password}), framed("20 00 04"));
  EXPECT_EQ(encoded(old, Connack{quota_exceeded}), framed("20 00 05"));
  EXPECT_EQ(encoded(old, Connack{server_busy}), framed("20 00 03"));
  EXPECT_EQ(encoded(old, Connack{success, true}), framed("20 01 00"));
  EXPECT_EQ(encoded(Version::v3_1, Connack{success, true}), framed("20 00 00"));
  SubscriptionAck ack{PacketType::suback, 1, {granted_qos_2, not_authorized}};
  EXPECT_EQ(encoded(old, ack), framed("90 0001 02 80"));
  EXPECT_EQ(encoded(Version::v5, ack), framed("90 0001 00 02 87"));
  ack.type = PacketType::unsuback;
  EXPECT_EQ(encoded(old, ack), framed("b0 0001"));
  const Ack release{PacketType::pubrel, 1, packet_identifier_not_found};
  EXPECT_EQ(encoded(old, release), framed("62 0001"));
  EXPECT_EQ(encoded(Version::v5, release), framed("62 0001 92 00"));
}

TEST(MqttPackets, AReasonStringIsMadeValidAndOmittedIfItDoesNotFit) {
  const std::string text = wire("'a' 00 ff");
  const Disconnect disconnect{.reason = ReasonCode::not_authorized, .reason_string = text};
  EXPECT_EQ(encoded(Version::v5, disconnect, 12u), framed("e0 87 08 1f 0005 'a ' efbfbd"));
  EXPECT_EQ(encoded(Version::v5, disconnect, 11u), framed("e0 87 00"));
}

TEST(MqttPackets, ABridgeSetsTheHighBitOfTheProtocolLevel) {
  const std::string bytes = framed("10 0004 'MQTT' 84 00 003c 0001 'b'");
  const Connect connect = decode_connect(first_packet(bytes)).value();
  EXPECT_EQ(connect.version, Version::v3_1_1);
  EXPECT_TRUE(connect.is_bridge);
  EXPECT_EQ(verdict("10 0006 'MQIsdp' 83 00 003c 0001 'b'"), ReasonCode::success);
  EXPECT_EQ(verdict("10 0004 'MQTT' 86"), ReasonCode::unsupported_protocol_version);
}

}  // namespace
}  // namespace warren::mqtt
