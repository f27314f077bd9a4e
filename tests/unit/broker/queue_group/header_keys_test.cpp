#include "broker/queue_group/header_keys.h"

#include <gtest/gtest.h>

#include "broker/amqp10_codec/sections.h"
#include "broker/amqp_codec/properties.h"
#include "broker/queue_group/queue_state.h"

namespace warren::queue_group {
namespace {

std::string with(amqp::FieldTable headers) {
  return amqp::encode_properties({.headers = std::move(headers)});
}
queue::DuplicateKey key_of(const amqp::FieldValue& value) {
  return PropertyKeys(with({{"other", "x"}, {"sku", value}})).key_of("sku");
}

// Replicas of other builds have the same: these values must never change.
TEST(HeaderKeys, AreTheSameForEver) {
  EXPECT_EQ(key_of("order 7"), (queue::DuplicateKey{0x0fc89f8ae19394b4, 0x8debd6353bb9ad33}));
  EXPECT_EQ(key_of(std::int32_t{7}), (queue::DuplicateKey{0x7902699be42c8a8e, 0x46fbbb4501726517}));
  EXPECT_EQ(key_of(true), (queue::DuplicateKey{0x2cf53164a07411df, 0x0505c1f45309964b}));
}

TEST(HeaderKeys, OfANumberAreThatOfItsDigits) {
  EXPECT_EQ(key_of(std::int64_t{7}), key_of("7"));
  EXPECT_EQ(key_of(std::uint8_t{7}), key_of("7"));
  EXPECT_EQ(key_of(std::int16_t{-7}), key_of("-7"));
  EXPECT_NE(key_of(7.0), key_of("7"));
}

TEST(HeaderKeys, AreNoneWithoutAValue) {
  EXPECT_TRUE(key_of(""));
  EXPECT_FALSE(key_of(amqp::Void{}));
  EXPECT_FALSE(PropertyKeys(with({{"other", "x"}})).key_of("sku"));
  EXPECT_FALSE(PropertyKeys(amqp::encode_properties({})).key_of("sku"));
  EXPECT_FALSE(PropertyKeys("no properties").key_of("sku"));
}

queue::OrderKey order_key_of(const amqp::FieldValue& value) {
  return PropertyKeys(with({{"other", "x"}, {"sku", value}})).order_key("header:sku");
}

// Replicas of other builds must store the same keys. This is XXH3's published value for no bytes.
TEST(OrderKeys, AreXxh3OfTheValue) {
  EXPECT_EQ(order_key_of(""), queue::OrderKey(0x2d06800538d394c2));
  EXPECT_EQ(PropertyKeys("", "", "red").order_key("routing-key"), order_key_of("red"));
  EXPECT_NE(order_key_of("red"), order_key_of("blue"));
  EXPECT_EQ(order_key_of(std::int16_t{-7}), order_key_of("-7"));
}

TEST(OrderKeys, AreNoneWithoutAValue) {
  EXPECT_FALSE(order_key_of(amqp::Void{}));
  EXPECT_FALSE(PropertyKeys(with({{"other", "x"}})).order_key("header:sku"));
  EXPECT_FALSE(PropertyKeys("no properties").order_key("header:sku"));
  EXPECT_FALSE(PropertyKeys(amqp::encode_properties({})).order_key("group-id"));
  EXPECT_FALSE(PropertyKeys(amqp::encode_properties({.app_id = ""})).order_key("group-id"));
}

TEST(OrderKeys, AGroupIsTheJmsHeaderOrElseTheAppId) {
  amqp::BasicProperties properties{.app_id = "red"};
  const auto group = [&] {
    return PropertyKeys(amqp::encode_properties(properties)).order_key("group-id");
  };
  EXPECT_EQ(group(), order_key_of("red"));
  properties.headers = amqp::FieldTable{{"JMSXGroupID", "blue"}};
  EXPECT_EQ(group(), order_key_of("blue"));
}

TEST(OrderKeys, AGroupIdThatIsTooLongForTheAppIdIsReadFromTheNativeSlice) {
  const std::string group(300, 'g');
  ByteWriter fields;
  fields.u32_be(11);
  fields.raw(std::string(10, '\x40') + "\xb1");  // ten nulls, and a long string
  fields.u32_be(static_cast<std::uint32_t>(group.size()));
  fields.raw(group);
  ByteWriter native;
  native.raw(std::string{amqp10::native_format_tag, '\0', '\x53', '\x73', '\xd0'});
  native.u32_be(static_cast<std::uint32_t>(fields.str().size()));
  native.raw(fields.str());
  EXPECT_EQ(PropertyKeys(amqp::encode_properties({}), native.str()).order_key("group-id"),
            order_key_of(group));
}

// Whoever published it: nothing of the entry says so.
TEST(HeaderKeys, AreReadAsAnEntryIsApplied) {
  queue::Settings settings;
  settings.stream = queue::Retention{.compaction_key = "sku"};
  ByteWriter octets;
  settings.encode(octets);
  const std::string red = with({{"sku", "red"}}), blue = with({{"sku", "blue"}});
  std::vector<queue::ClientCommand> commands;
  for (const std::string* properties : {&red, &blue, &red}) {
    queue::Publish publish;
    publish.content.properties = *properties;
    publish.content.body = "x";
    publish.queues.push_back(QueueId(7));
    commands.emplace_back(publish);
  }
  QueueEntry entry;
  entry.stamp = Stamp(1000);
  entry.creates = {{QueueId(7), octets.take()}};
  entry.batches.push_back({{NodeId(1), Incarnation(1)},
                           BatchNumber(1),
                           BatchNumber(),
                           {},
                           encode_batch(CatalogIndex(1), commands)});
  QueueState state;
  QueueApplied applied;
  ASSERT_TRUE(state.apply(EntryIndex(1), Term(1), encode_entry(entry), applied));
  const auto& messages = state.machine().find(QueueId(7))->messages;
  EXPECT_EQ(messages.size(), 2u);
  EXPECT_FALSE(messages.find(Ordinal(0)));
}

}  // namespace
}  // namespace warren::queue_group
