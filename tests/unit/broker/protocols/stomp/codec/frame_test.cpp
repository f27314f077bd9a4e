#include "broker/protocols/stomp/codec/frame.h"

#include <gtest/gtest.h>

namespace warren::stomp {
namespace {

using namespace std::string_view_literals;

// Returns the value of the header "a", or the error's message.
std::string parsed_value(std::string_view input, Version version = Version::v1_2) {
  HeadParser parser;
  const Checked<std::size_t> size = parser.parse(input, 2000, version);
  if (!size) return size.error().message;
  return std::string(*size == 0 ? "incomplete" : parser.head().find("a").value_or("absent"));
}

std::string written_header(std::string_view name, std::string_view value, Version version) {
  std::string out;
  HeadWriter(out, "M", version).add(name, value);
  return out.substr(2);
}

TEST(HeadParser, WaitsForTheEmptyLine) {
  const std::string_view frame = "SEND\r\na:1\r\n\r\n";
  for (std::size_t size = 0; size < frame.size(); ++size)
    EXPECT_EQ(parsed_value(frame.substr(0, size)), "incomplete") << size;
  EXPECT_EQ(parsed_value(frame), "1");
}

TEST(HeadParser, KeepsOnlyTheFirstOfRepeatedHeaders) {
  HeadParser parser;
  ASSERT_TRUE(parser.parse("SEND\na:1\nb:x:y\na:2\n\n", 100, Version::v1_2));
  EXPECT_EQ(parser.head().headers, (std::vector<Header>{{"a", "1"}, {"b", "x:y"}}));
}

TEST(HeadParser, EscapesAndSpacesDependOnVersionAndCommand) {
  EXPECT_EQ(parsed_value("SEND\na: \\c\\n\\r\\\\\n\n"), " :\n\r\\");
  EXPECT_EQ(parsed_value("SEND\na: \\c\n\n", Version::v1_0), "\\c");
  EXPECT_EQ(parsed_value("CONNECT\na:\\c\n\n"), "\\c");
  EXPECT_EQ(parsed_value("STOMP\na:\\c\n\n", Version::v1_0), ":");
}

TEST(HeadParser, RefusesMalformedHeads) {
  for (const std::string_view frame : {"SEND\na\n"sv, "SEND\na:\\t\n\n"sv, "SEND\na:\\\n\n"sv,
                                       "SEND\na:1\n\0"sv, "SEND\ncontent-length:-1\n\n"sv})
    EXPECT_EQ(parsed_value(frame), "Malformed frame") << frame;
}

TEST(HeadParser, LimitsBytesAndHeaders) {
  EXPECT_EQ(parsed_value(std::string(1999, 'x')), "incomplete");
  EXPECT_EQ(parsed_value(std::string(2000, 'x')), "Frame too large");
  std::string frame = "SEND\n";
  for (std::size_t i = 0; i < header_limit; ++i)
    frame += "a:1\n";
  EXPECT_EQ(parsed_value(frame + "\n"), "1");
  EXPECT_EQ(parsed_value(frame + "a:1\n\n"), "Frame too large");
}

TEST(HeadWriter, NoValueCanEndItsLineOrFrame) {
  EXPECT_EQ(written_header("a:", ":\n\r\\", Version::v1_2), "a\\c:\\c\\n\\r\\\\\n");
  EXPECT_EQ(written_header("a:", ":\n\r\\", Version::v1_1), "a\\c:\\c\\n\r\\\\\n");
  EXPECT_EQ(written_header("a:", ":\n\r\\", Version::v1_0), "a\\c::\\n\r\\\n");
  EXPECT_EQ(written_header("a", "x\0y"sv, Version::v1_2), "");
}

TEST(BodyReader, ALengthAllowsNulAndMustBeExact) {
  EXPECT_EQ(BodyReader(3, 10).read("a\0b\0"sv).value().bytes, "a\0b"sv);
  EXPECT_EQ(BodyReader(std::nullopt, 10).read("a\0b\0"sv).value().bytes, "a");
  EXPECT_FALSE(BodyReader(3, 10).read("abc").value().is_last);
  EXPECT_FALSE(BodyReader(3, 10).read("abcd"));
}

TEST(BodyReader, TheLimitCoversAllPieces) {
  EXPECT_FALSE(BodyReader(5, 4).read(""));
  BodyReader reader(std::nullopt, 4);
  EXPECT_TRUE(reader.read("abcd"));
  EXPECT_FALSE(reader.read("e"));
}

}  // namespace
}  // namespace warren::stomp
