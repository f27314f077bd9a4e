#include "broker/migration/amqp10/message_views.h"

#include <gtest/gtest.h>

#include "broker/amqp10_codec/message_decoder.h"
#include "broker/amqp10_codec/message_encoder.h"

namespace warren::migration {
namespace {

std::string section_of(const amqp10::Properties& properties) {
  std::string encoded;
  amqp10::Writer writer(encoded);
  amqp10::encode(writer, properties);
  return encoded;
}

Message published_over_amqp10(std::string payload) {
  amqp10::Writer(payload).descriptor(amqp10::Descriptor::data).binary("body");
  amqp10::MessageDecoder decoder;
  const Bytes body = Bytes::copy_of(decoder.decode(payload).value());
  return {.properties = std::string(decoder.raw_properties()),
          .body = body,
          .native = std::string(decoder.native())};
}

TEST(MessageViews, ASliceIsNeededForWhatAmqp091CannotExpress) {
  const auto value_with = [](const amqp10::Properties& properties) {
    return value_of_slice(published_over_amqp10(section_of(properties)));
  };
  EXPECT_EQ(value_with({.reply_to = "/queues/q", .creation_time = 5000}), SliceValue::nothing);
  EXPECT_EQ(value_with({.subject = "s"}), SliceValue::content);
  EXPECT_EQ(value_with({.reply_to = "q"}), SliceValue::content);
  EXPECT_EQ(value_with({.creation_time = 5001}), SliceValue::content);
  EXPECT_EQ(value_with({}), SliceValue::encoding);
}

TEST(MessageViews, TheSectionHeadersOfRabbitMq3BecomeASlice) {
  const std::string section = section_of({.subject = "created"});
  const auto with_header = [](const std::string& bytes) {
    Message message{.properties = amqp::encode_properties(
                        {.headers = amqp::FieldTable{{"x-amqp-1.0-properties", bytes}}}),
                    .body = Bytes::copy_of("body")};
    add_slice_from_headers(message);
    return message;
  };
  const Message message = with_header(section);
  const std::string payload = amqp10::encode_message(
      {.properties = message.properties, .native = message.native, .body = message.body.memory()});
  EXPECT_EQ(amqp10::decode_sections(payload)->properties.subject, "created");
  EXPECT_EQ(amqp10::decode_sections(payload)->body.as_binary(), "body");
  EXPECT_FALSE(needs_amqp10(message));
  EXPECT_EQ(with_header(section.substr(0, section.size() - 1)).native, "");
}

}  // namespace
}  // namespace warren::migration
