#include "broker/records/record_decoder.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "broker/amqp10_codec/writer.h"
#include "broker/records/entry_writer.h"
#include "broker/records/filter_values.h"
#include "broker/records/stored_records.h"
#include "tests/support/record_batches.h"

namespace warren::records {
namespace {

amqp::BasicProperties sample_properties() {
  amqp::BasicProperties properties{.delivery_mode = 2, .message_id = "m", .user_id = "bob"};
  properties.headers.emplace().set("colour", std::string("red"));
  return properties;
}

std::string record_for(const RecordView& view, std::span<const Bytes> parts = {}) {
  amqp::OutputBuffer out;
  EntryWriter().append(out, view, nullptr, parts);
  const std::string entry = out.to_string();
  std::string_view rest = entry;
  const std::string record(take_entry(rest).value().data);
  EXPECT_EQ(rest, "");
  return record;
}

std::string sample_record() {
  return record_for({"orders", "eu", amqp::encode_properties(sample_properties()), "", "text"});
}

TEST(RecordDecoder, AMessageSurvivesBothConversions) {
  RecordDecoder decoder({.stream = "events", .user = "bob"});
  const std::string record = sample_record();
  const RecordView view = decoder.decode(record, std::nullopt);
  EXPECT_EQ(view.exchange, "orders");
  EXPECT_EQ(view.routing_key, "eu");
  EXPECT_EQ(view.body, "text");
  EXPECT_EQ(amqp::decode_properties(view.properties).value(), sample_properties());
  EXPECT_EQ(record_for(view), record);
}

TEST(RecordDecoder, OmitsTheUserIdOfAnotherUser) {
  const std::string record = sample_record();
  RecordDecoder decoder({.stream = "events", .user = "alice"});
  const RecordView view = decoder.decode(record, std::nullopt);
  amqp::BasicProperties expected = sample_properties();
  expected.user_id.reset();
  EXPECT_EQ(amqp::decode_properties(view.properties).value(), expected);
  EXPECT_FALSE(view.native.contains("bob"));
  EXPECT_EQ(view.body, "text");

  RecordDecoder impersonated({.stream = "events", .user = "alice", .may_impersonate = true});
  EXPECT_TRUE(impersonated.decode(record, std::nullopt).native.contains("bob"));
}

TEST(RecordDecoder, AnythingElseBecomesABody) {
  RecordDecoder decoder({.stream = "events"});
  const std::string message = sample_record();
  for (const std::string& record :
       {std::string(), std::string("plain"), message.substr(0, message.size() - 1)}) {
    const RecordView view = decoder.decode(record, "eu");
    EXPECT_EQ(view.body, record);
    EXPECT_EQ(view.exchange, "");
    EXPECT_EQ(view.routing_key, "events");
    EXPECT_EQ(filter_value_of(view.properties), "eu");
  }
}

TEST(RecordDecoder, AMessageWithoutABodyKeepsItsProperties) {
  std::string record;
  amqp10::Writer writer(record);
  amqp10::encode(writer, amqp10::Properties{.message_id = amqp10::Value::of_string("m")});
  RecordDecoder decoder({.stream = "events"});
  const RecordView view = decoder.decode(record, std::nullopt);
  EXPECT_EQ(amqp::decode_properties(view.properties).value().message_id, "m");
  EXPECT_EQ(view.body, "");
}

TEST(RecordDecoder, TheEntrysFilterValueBecomesAHeaderAndAnAnnotation) {
  RecordDecoder decoder({.stream = "events", .user = "bob"});
  const std::string annotated = record_for(decoder.decode(sample_record(), "old"));
  EXPECT_EQ(amqp10::decode_sections(annotated)
                .value()
                .message_annotations.find("x-stream-filter-value")
                .as_text(),
            "old");
  EXPECT_EQ(filter_value_of(decoder.decode(annotated, std::nullopt).properties), "old");
  const RecordView view = decoder.decode(annotated, "new");
  EXPECT_EQ(filter_value_of(view.properties), "new");
  EXPECT_EQ(view.routing_key, "eu");
  EXPECT_FALSE(view.native.contains("old"));
}

TEST(EntryWriter, ABodyInPartsGivesTheSameEntry) {
  const std::string properties = amqp::encode_properties(sample_properties());
  const std::string start(5000, 'a');
  const std::vector<Bytes> parts{Bytes::copy_of(start), Bytes(), Bytes::copy_of("b")};
  for (const std::string end : {"", "c"})
    EXPECT_EQ(record_for({"x", "k", properties, "", end}, parts),
              record_for({"x", "k", properties, "", start + "b" + end}));
}

TEST(EntryWriter, AnEncodedValueInPartsStaysAValue) {
  const std::string properties = amqp::encode_properties({.type = "amqp-1.0"});
  // An amqp-value with a string of 4,096 bytes.
  const std::string start = std::string("\0\x53\x77\xb1\0\0\x10\0", 8) + std::string(4095, 'a');
  const std::vector<Bytes> parts{Bytes::copy_of(start)};
  const std::string record = record_for({"x", "key", properties, "", "b"}, parts);
  EXPECT_TRUE(record.ends_with("key" + start + "b"));
}

TEST(RecordDecoder, TheCopiesOfASubEntrysFilterValueAreBounded) {
  constexpr std::uint16_t count = 2000;
  const std::string empty_records(count * record_prefix_bytes, '\0'), value(32'767, 'f');
  const StoredBatch batch = test::stored_batch(
      {{test::packed_entry(Compression::none, count, empty_records.size(), empty_records), value}});
  std::size_t seen = 0, bytes = 0;
  const Result<void> read =
      for_each_record("events", {"", batch.native, batch.body, count}, [&](const RecordView& view) {
        ++seen;
        bytes += view.properties.size();
      });
  ASSERT_FALSE(read);
  EXPECT_EQ(read.error().code, ReplyCode::content_too_large);
  EXPECT_GT(bytes, seen * value.size());
  EXPECT_GT(bytes, max_unpacked_bytes);
  EXPECT_LT(bytes, 2 * max_unpacked_bytes);
}

}  // namespace
}  // namespace warren::records
