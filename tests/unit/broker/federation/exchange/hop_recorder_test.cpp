#include "broker/federation/exchange/hop_recorder.h"

#include <gtest/gtest.h>

#include "broker/amqp10_codec/message_encoder.h"
#include "broker/amqp10_codec/sections.h"
#include "broker/amqp10_codec/writer.h"
#include "tests/unit/broker/federation/exchange/sites.h"

namespace warren::federation {

namespace {

using HopVerdict = HopRecorder::Verdict;

HopRecorder recorder_with(const Upstream& settings) {
  return {east_to_west(), "amqp://east", settings};
}

shovel::Message delivery_with(const amqp::BasicProperties& properties) {
  return {.exchange = "source", .properties = amqp::encode_properties(properties)};
}

amqp::FieldTable own_hop(bool redelivered) {
  return {{"uri", "amqp://east"},
          {"exchange", "copy"},
          {"redelivered", redelivered},
          {"cluster-name", "east"},
          {"vhost", "up"}};
}

amqp::FieldTable hops_header(std::vector<amqp::FieldValue> items) {
  return {{"x-received-from", amqp::FieldArray{std::move(items)}}};
}

}  // namespace

TEST(HopRecorder, ItChangesOnlyTheHeaderTheExchangeAndTheUser) {
  amqp::BasicProperties properties{
      .content_type = "text/plain", .delivery_mode = 2, .user_id = "alice", .app_id = "shop"};
  shovel::Message message = delivery_with(properties);
  EXPECT_EQ(recorder_with({}).apply(message), HopVerdict::forward);
  properties.headers = hops_header({own_hop(false)});
  properties.user_id.reset();
  EXPECT_EQ(amqp::decode_properties(message.properties).value(), properties);
  EXPECT_EQ(message.exchange, "copy");
}

TEST(HopRecorder, TheNewHopGoesFirst) {
  const amqp::FieldTable earlier{{"vhost", "far"}};
  shovel::Message message = delivery_with({.headers = hops_header({earlier}), .user_id = "alice"});
  message.redelivered = true;
  recorder_with({.trust_user_id = true}).apply(message);
  EXPECT_EQ(amqp::decode_properties(message.properties).value(),
            (amqp::BasicProperties{.headers = hops_header({own_hop(true), earlier}),
                                   .user_id = "alice"}));
}

TEST(HopRecorder, AMessageStopsAtTheHopLimitAndAtACycle) {
  const auto passes = [](std::vector<amqp::FieldValue> items, std::uint32_t max_hops) {
    return recorder_with({.max_hops = max_hops})
        .may_forward(delivery_with({.headers = hops_header(std::move(items))}));
  };
  const auto hop = [](const char* cluster, const char* vhost) {
    return amqp::FieldTable{{"cluster-name", cluster}, {"vhost", vhost}};
  };
  EXPECT_TRUE(recorder_with({}).may_forward(delivery_with({})));
  EXPECT_FALSE(passes({hop("north", "/")}, 1));
  EXPECT_TRUE(passes({hop("west", "other"), hop("north", "down")}, 3));
  EXPECT_FALSE(passes({hop("north", "/"), hop("west", "down")}, 9));
  std::vector<amqp::FieldValue> odd{
      true, std::int16_t{1}, 2, 3.0, amqp::Decimal{}, amqp::Void{}, "text", amqp::FieldArray{{1}}};
  EXPECT_FALSE(passes(odd, 8));
  EXPECT_TRUE(passes(odd, 9));
  odd.emplace_back(hop("west", "down"));
  EXPECT_FALSE(passes(odd, 99));
}

TEST(HopRecorder, AnIdTellsApartClustersOfTheSameName) {
  const auto link = [](const char* from, const char* to) {
    return HopRecorder(UpstreamNames::of({"site", "/", "x", from}, {"site", "/", "x", to}).value(),
                       "amqp://", {.max_hops = 9});
  };
  shovel::Message message = delivery_with({});
  link("a", "b").apply(message);
  EXPECT_TRUE(link("b", "c").may_forward(message));
  EXPECT_FALSE(link("b", "a").may_forward(message));
}

TEST(HopRecorder, AHeaderOfAnotherTypeIsKeptAsInvalid) {
  shovel::Message message = delivery_with({.headers = {{{"x-received-from", "mine"}}}});
  HopRecorder recorder = recorder_with({});
  EXPECT_TRUE(recorder.may_forward(message));
  EXPECT_EQ(recorder.apply(message), HopVerdict::repaired);
  amqp::FieldTable headers = hops_header({own_hop(false)});
  headers.add("x-invalid-headers", hops_header({"mine"}));
  EXPECT_EQ(amqp::decode_properties(message.properties).value().headers, headers);
}

TEST(HopRecorder, PropertiesThatWouldOutgrowAFrameAreUnchanged) {
  shovel::Message message =
      delivery_with({.headers = {{{"large", std::string((127u << 10) - 50, 'x')}}}});
  const std::string before = message.properties;
  EXPECT_EQ(recorder_with({}).apply(message), HopVerdict::too_large);
  EXPECT_EQ(message.properties, before);
}

TEST(HopRecorder, AnAmqp10ConsumerSeesTheHopButNoUntrustedUser) {
  for (const bool trusts : {false, true}) {
    shovel::Message message = delivery_with({.user_id = "alice"});
    message.native = std::string(1, amqp10::native_format_tag);
    amqp10::Writer writer(message.native);
    amqp10::encode(writer, amqp10::Properties{.user_id = "alice", .subject = "news"});
    recorder_with({.trust_user_id = trusts}).apply(message);
    const std::string payload =
        amqp10::encode_message({.properties = message.properties, .native = message.native});
    const auto sections = amqp10::decode_sections(payload);
    ASSERT_TRUE(sections);
    EXPECT_EQ(sections->properties.subject, "news");
    EXPECT_EQ(sections->properties.user_id.has_value(), trusts);
    EXPECT_FALSE(sections->message_annotations.find("x-received-from").is_null());
  }
}

}  // namespace warren::federation
