#include "broker/records/kafka/view_to_record.h"

#include <gtest/gtest.h>

#include <functional>
#include <limits>

#include "broker/amqp10_codec/message_decoder.h"
#include "broker/amqp10_codec/writer.h"
#include "broker/amqp_codec/properties.h"
#include "tests/unit/broker/records/kafka/random_records.h"

namespace warren::records::kafka {
namespace {

using HeaderList = decltype(OwnedRecord::headers);

OwnedRecord record_for(const amqp::BasicProperties& properties, std::string_view body = "") {
  const std::string raw = amqp::encode_properties(properties);
  return OwnedRecord::of(ViewToRecord("events").convert({"", "events", raw, "", body}, 99));
}

// The result is the same if the body is in parts.
OwnedRecord record_for_sections(const std::function<void(amqp10::Writer&)>& write) {
  std::string payload;
  amqp10::Writer writer(payload);
  write(writer);
  amqp10::MessageDecoder decoder;
  const std::string_view body = decoder.decode(payload).value();
  const RecordView view{"", "events", decoder.raw_properties(), decoder.native(), body};
  ViewToRecord to_record("events");
  const OwnedRecord record = OwnedRecord::of(to_record.convert(view, 99));
  const std::size_t cut = std::min<std::size_t>(body.size(), 8);
  const std::array parts{Bytes(), Bytes::copy_of(body.substr(0, cut)),
                         Bytes::copy_of(body.substr(cut))};
  BatchWriter batch;
  to_record.add_shared(batch, view, 99, parts);
  std::string bytes;
  for (const Bytes& piece : batch.finish_in_pieces())
    bytes += piece.view();
  EXPECT_EQ(bytes, encode_batch({record}));
  return record;
}

TEST(ViewToRecord, APlainMessageHasNoKeyNoHeadersAndTheTimeOfItsArrival) {
  EXPECT_EQ(record_for({.delivery_mode = 2}), (OwnedRecord{0, 99, {}, ""}));
}

TEST(ViewToRecord, TypedHeadersBecomeText) {
  const amqp::FieldTable nested{{"s", "a\"\n\xff"}, {"list", amqp::FieldArray{{1, amqp::Void()}}}};
  const OwnedRecord record =
      record_for({.headers = amqp::FieldTable{{"x-message-key", std::int8_t{-7}},
                                              {"flag", true},
                                              {"real", 1.5},
                                              {"nan", std::numeric_limits<double>::quiet_NaN()},
                                              {"price", amqp::Decimal{3, 25}},
                                              {"when", amqp::Timestamp{12}},
                                              {"none", amqp::Void()},
                                              {"list", amqp::FieldArray{{"a", 2}}},
                                              {"empty", amqp::FieldArray()},
                                              {"table", nested},
                                              {"BCC", amqp::FieldArray{{"secret"}}},
                                              {"x-stream-offset", 5}}});
  EXPECT_EQ(record.key, "-7");
  EXPECT_EQ(record.headers, (HeaderList{{"flag", "true"},
                                        {"real", "1.5"},
                                        {"nan", "nan"},
                                        {"price", "0.025"},
                                        {"when", "12"},
                                        {"none", {}},
                                        {"list", "a"},
                                        {"list", "2"},
                                        {"empty", "[]"},
                                        {"table", R"({"s":"a\"\u000a\udcff","list":[1,null]})"}}));
}

TEST(ViewToRecord, PropertiesAndTheRouteFollowTheHeaders) {
  const std::string raw =
      amqp::encode_properties({.content_type = "text/plain",
                               .headers = amqp::FieldTable{{"amqp.user-id", "forged"}},
                               .priority = 4,
                               .timestamp = amqp::Timestamp{8},
                               .user_id = "alice"});
  EXPECT_EQ(OwnedRecord::of(ViewToRecord("events").convert({"orders", "eu", raw}, 99)).headers,
            (HeaderList{{"amqp.user-id", "forged"},
                        {"amqp.content-type", "text/plain"},
                        {"amqp.user-id", "alice"},
                        {"amqp.priority", "4"},
                        {"amqp.timestamp", "8"},
                        {"amqp.exchange", "orders"},
                        {"amqp.routing-key", "eu"}}));
}

TEST(ViewToRecord, OnlyAMarkedEmptyBodyIsNullAndTextMayCarryTheMarks) {
  const amqp::BasicProperties marked{
      .headers = amqp::FieldTable{{"x-null-value", "true"}, {"x-timestamp-ms", "1234"}}};
  EXPECT_EQ(record_for(marked), (OwnedRecord{0, 1234}));
  EXPECT_EQ(record_for(marked, "body").value, "body");
}

TEST(ViewToRecord, AnAmqp10BodyIsItsContentIfItHasOne) {
  using enum amqp10::Descriptor;
  const auto value_of = [](auto write) { return record_for_sections(write).value; };
  const std::string text(300, 't');
  EXPECT_EQ(value_of([&](auto& out) { out.descriptor(amqp_value).string(text); }), text);
  EXPECT_EQ(value_of([](auto& out) { out.descriptor(amqp_value).binary(""); }), "");
  EXPECT_EQ(value_of([](auto& out) { out.descriptor(amqp_value).null(); }), std::nullopt);
  EXPECT_EQ(
      value_of([](auto& out) { out.descriptor(data).binary("a").descriptor(data).binary("b"); }),
      "ab");
  const OwnedRecord number = record_for_sections([](amqp10::Writer& out) {
    amqp10::encode(out, amqp10::Properties{.subject = "s"});
    out.descriptor(amqp_value).u8(7);
  });
  EXPECT_EQ(number.value, std::string("\0\x53\x77\x50\x07", 5));
  EXPECT_EQ(number.headers, (HeaderList{{"amqp.type", "amqp-1.0"}, {"amqp.subject", "s"}}));
}

TEST(ViewToRecord, ALongNameIsNotRepeatedForManyTinyElements) {
  amqp::FieldArray nulls;
  nulls.values.resize(1000, amqp::Void());
  EXPECT_EQ(
      record_for({.headers = amqp::FieldTable{{std::string(255, 'n'), nulls}}}).headers.size(), 1u);
}

}  // namespace
}  // namespace warren::records::kafka
