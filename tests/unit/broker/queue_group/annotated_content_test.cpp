#include "broker/queue_group/annotated_content.h"

#include <gtest/gtest.h>

#include "broker/amqp10_codec/writer.h"
#include "broker/amqp_codec/properties.h"
#include "broker/queue/state/message_annotations.h"

namespace warren::queue_group {
namespace {

Result<std::string> read_one_annotation(std::string_view name, std::string_view value) {
  std::string encoded;
  amqp10::Writer writer(encoded);
  const auto map = writer.begin_map();
  writer.symbol(name).string(value).end(map);
  return read_annotations(encoded);
}

TEST(AnnotatedContent, InvalidAnnotationsAreRefused) {
  EXPECT_EQ(read_annotations("\x40").value(), "");
  EXPECT_FALSE(read_annotations("\xc1\x09"));
  EXPECT_FALSE(read_one_annotation("reserved", "v"));
  EXPECT_FALSE(
      read_one_annotation("x-k", std::string(queue::MessageAnnotations::max_message_bytes, 'v')));
}

TEST(AnnotatedContent, ValidValuesBecomeHeaders) {
  const std::string properties = amqp::encode_properties({});
  queue::Content content{.properties = properties};
  annotate(content, "\x09short");
  EXPECT_EQ(content.properties, properties);
  annotate(content, read_one_annotation("x-k", "v").value() + "\x03x-z\x01\xa1");
  const amqp::FieldTable headers =
      amqp::headers_of(amqp::scan_properties(content.properties).value());
  EXPECT_EQ(headers.as_string("x-k"), "v");
  EXPECT_FALSE(headers.contains("x-z"));
  EXPECT_EQ(content.native, "");
}

}  // namespace
}  // namespace warren::queue_group
