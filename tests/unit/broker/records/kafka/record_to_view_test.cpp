#include "broker/records/kafka/record_to_view.h"

#include <gtest/gtest.h>

#include <map>

#include "broker/amqp10_codec/message_decoder.h"
#include "broker/amqp10_codec/message_encoder.h"
#include "broker/amqp_codec/properties.h"
#include "broker/records/kafka/view_to_record.h"
#include "tests/unit/broker/records/kafka/random_records.h"

namespace warren::records::kafka {
namespace {

amqp::BasicProperties properties_for(const OwnedRecord& record) {
  std::string buffer;
  RecordToView to_view("events", "alice");
  const RecordView view = to_view.convert(record.view(buffer));
  EXPECT_TRUE(amqp::fits_header_frame(view.properties));
  return amqp::decode_properties(view.properties).value();
}

// Only the headers of one name keep their order.
OwnedRecord with_sorted_headers(OwnedRecord record) {
  const std::multimap<std::string, OwnedBytes> sorted(record.headers.begin(), record.headers.end());
  record.headers.assign(sorted.begin(), sorted.end());
  record.offset_delta = 0;
  return record;
}

TEST(RecordToView, TheKeyTheTimeAndTheHeadersBecomeHeaders) {
  const amqp::BasicProperties properties = properties_for(
      {0, 5999, "\xff", {}, {{"text", "a"}, {"many", "1"}, {"null", {}}, {"many", "\xfe"}}});
  const amqp::FieldValue byte_fe = amqp::ByteArray{"\xfe"};
  EXPECT_EQ(
      properties.headers,
      (amqp::FieldTable{{"x-message-key", amqp::ByteArray{"\xff"}},
                        {"x-null-value", true},
                        {"x-timestamp-ms", std::int64_t{5999}},
                        {"text", "a"},
                        {"many", amqp::FieldArray{{"1", byte_fe}}},
                        {"null", amqp::Void()},
                        {"x-record-headers", amqp::FieldArray{{"many", "1", "many", byte_fe}}}}));
  EXPECT_EQ(properties.timestamp, amqp::Timestamp{5});
  EXPECT_EQ(properties.delivery_mode, 2);
  EXPECT_EQ(properties_for({0, -1, {}, ""}).headers,
            (amqp::FieldTable{{"x-timestamp-ms", std::int64_t{-1}}}));
}

TEST(RecordToView, OnlyValidPrefixedHeadersBecomeProperties) {
  const amqp::BasicProperties properties = properties_for({.headers = {{"amqp.message-id", "m"},
                                                                       {"amqp.priority", "9"},
                                                                       {"amqp.timestamp", "77"},
                                                                       {"amqp.expiration", "soon"},
                                                                       {"CC", "other-queue"}}});
  EXPECT_EQ(properties.message_id, "m");
  EXPECT_EQ(properties.priority, 9);
  EXPECT_EQ(properties.timestamp, amqp::Timestamp{77});
  EXPECT_EQ(properties.expiration, std::nullopt);
  EXPECT_EQ(properties.headers->as_string("amqp.expiration"), "soon");
  EXPECT_FALSE(properties.headers->contains("CC") || properties.headers->contains("amqp.priority"));
}

TEST(RecordToView, OnlyTheProducersOwnNameBecomesAUserId) {
  EXPECT_EQ(properties_for({.headers = {{"amqp.user-id", "alice"}}}).user_id, "alice");
  const amqp::BasicProperties forged = properties_for({.headers = {{"amqp.user-id", "admin"}}});
  EXPECT_EQ(forged.user_id, std::nullopt);
  EXPECT_EQ(forged.headers->as_string("amqp.user-id"), "admin");
}

TEST(RecordToView, AKeyOrHeadersThatFitNoFrameAreOmittedAndNamed) {
  const std::string half(70'000, 'x'), whole(140'000, 'x');
  const auto omitted = [](const OwnedRecord& record) {
    return std::string(properties_for(record).headers->as_string("x-record-omitted").value_or(""));
  };
  EXPECT_EQ(omitted({.key = half}), "");
  EXPECT_EQ(omitted({.key = whole, .headers = {{"h", half}}}), "key");
  EXPECT_EQ(omitted({.key = half, .headers = {{"h", half}}}), "headers");
  EXPECT_EQ(omitted({.key = whole, .headers = {{"h", whole}}}), "key headers");
  OwnedRecord many;
  many.headers.resize(50'000);
  EXPECT_EQ(omitted(many), "headers");
}

TEST(RecordToView, RandomRecordsComeBackThroughBothVersionsOfAmqp) {
  RecordToView to_view("events", "alice");
  ViewToRecord to_record("events");
  amqp10::MessageDecoder decoder;
  std::string buffer;
  for (std::uint64_t seed = 0; seed < 150; ++seed)
    for (const OwnedRecord& record : RandomRecords(seed).records()) {
      const OwnedRecord expected = with_sorted_headers(record);
      RecordView view = to_view.convert(record.view(buffer));
      ASSERT_EQ(amqp::scan_properties(view.properties).value().user_id.value_or("alice"), "alice");
      ASSERT_EQ(with_sorted_headers(OwnedRecord::of(to_record.convert(view, 1))), expected)
          << "seed " << seed;
      const std::string payload = amqp10::encode_message(
          {.routing_key = "events", .properties = view.properties, .body = view.body});
      view.body = decoder.decode(payload).value();
      view.properties = decoder.raw_properties();
      view.native = decoder.native();
      ASSERT_EQ(with_sorted_headers(OwnedRecord::of(to_record.convert(view, 1))), expected)
          << "seed " << seed;
    }
}

}  // namespace
}  // namespace warren::records::kafka
