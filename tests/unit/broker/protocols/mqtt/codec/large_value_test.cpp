#include "broker/protocols/mqtt/codec/large_value.h"

#include <gtest/gtest.h>

#include <string>

#include "broker/protocols/mqtt/codec/encode.h"

namespace warren::mqtt {
namespace {

using namespace std::string_literals;

void expect_value_packet(const std::string& body, std::string_view properties,
                         const std::string& payload) {
  amqp::OutputBuffer head;
  encode_publish_head(head, Version::v5, {.topic = "t", .properties = properties}, payload.size());
  for (std::size_t step = 1; step <= body.size(); ++step) {
    amqp::OutputBuffer out;
    LargeValue value(Version::v5, {.topic = "t"}, "", body.size(), largest_packet_bytes);
    for (std::size_t at = 0; at < body.size(); at += step)
      value.write(Bytes::copy_of(body.substr(at, step)), out);
    value.write(Bytes(), out);
    ASSERT_EQ(out.to_string(), head.to_string() + payload) << step;
  }
}

TEST(LargeValue, TextLosesItsPrefixAndFooterWhereverItIsCut) {
  const std::string text(0x70, 'x');
  expect_value_packet("\0\x53\x77\xa1\x70"s + text + "\0\x53\x78\xc1\x01\0"s, "\x01\x01", text);
}

TEST(LargeValue, AListOrATruncatedValueStaysEncoded) {
  for (const std::string& body : {"\0\x53\x77\x45"s, "\0\x53\x77\xa1\x70xyz"s, "\0\x53"s})
    expect_value_packet(body, "", body);
}

}  // namespace
}  // namespace warren::mqtt
