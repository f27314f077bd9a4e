#include <gtest/gtest.h>

#include "broker/protocols/stream_protocol/codec/chunk.h"
#include "broker/protocols/stream_protocol/codec/publish.h"

namespace warren::stream_protocol {
namespace {

using namespace std::string_literals;

template <typename Command>
std::string encoded(const Command& command) {
  std::string out;
  encode(out, command);
  return out;
}

TEST(StreamCodec, ARequestHasItsFieldsInWireOrder) {
  const std::string frame = "\0\0\0\x0f\0\x01\0\x01\0\0\0\x07\x03\0\x01r\0\x01s"s;
  EXPECT_EQ(encoded(DeclarePublisher{7, 3, "r", "s"}), frame);
  EXPECT_EQ(frame_bytes(frame), frame.size());
  EXPECT_EQ(frame_bytes(frame.substr(0, 3)), 0u);
  EXPECT_EQ(decode<DeclarePublisher>(split_frame(frame))->stream, "s");
}

TEST(StreamCodec, ACutOrExtendedFrameOrAnotherVersionIsMalformed) {
  const std::string whole =
      encoded(CreateSuperStream{1, "s", {"a", "b"}, {"0", "1"}, {{"k", "v"}}});
  EXPECT_TRUE(decode<CreateSuperStream>(split_frame(whole)));
  for (std::size_t size = 0; size < whole.size(); ++size)
    EXPECT_FALSE(decode<CreateSuperStream>(split_frame(whole.substr(0, size)))) << size;
  EXPECT_FALSE(decode<CreateSuperStream>(split_frame(whole + "x")));
  Frame newer = split_frame(whole);
  newer.version = 2;
  EXPECT_FALSE(decode<CreateSuperStream>(newer));
}

TEST(StreamCodec, AnArrayIsBoundedByItsFrameAndByTheNumberOfStrings) {
  EXPECT_FALSE(decode<Metadata>({Metadata::key, 1, "\0\0\0\1\xff\xff\xff\xff\0\0"s}));
  Metadata many{1, std::vector<std::string>(WireReader::max_strings)};
  EXPECT_TRUE(decode<Metadata>(split_frame(encoded(many))));
  many.streams.emplace_back();
  EXPECT_FALSE(decode<Metadata>(split_frame(encoded(many))));
}

TEST(StreamCodec, NullBytesAreEmpty) {
  const auto login =
      decode<SaslAuthenticate>({SaslAuthenticate::key, 1, "\0\0\0\1\0\1M\xff\xff\xff\xff"s});
  EXPECT_EQ(login.value().data, "");
}

TEST(StreamCodec, SubscribeMayOmitItsOffsetAndItsProperties) {
  const std::string first = encoded(Subscribe{1, 2, "s", {OffsetType::first}, 10});
  EXPECT_TRUE(first.ends_with("s\0\1\0\x0a"s));
  EXPECT_EQ(decode<Subscribe>(split_frame(first))->credit, 10);
  EXPECT_TRUE(decode<Subscribe>(split_frame(first + "\0\0\0\0"s)));
  const auto at = decode<Subscribe>(
      split_frame(encoded(Subscribe{1, 2, "s", {OffsetType::offset, 9}, 1, {{"k", "v"}}})));
  EXPECT_EQ(at->start.value, 9u);
  EXPECT_EQ(find_property(at->properties, "k"), "v");
  EXPECT_FALSE(decode<Subscribe>(split_frame(encoded(Subscribe{1, 2, "s", {OffsetType{6}}, 1}))));
}

TEST(StreamCodec, PublishKeepsEntriesAndTellsANullFilterValueFromAnEmptyOne) {
  const std::string simple = "\0\0\0\2ab"s, packed = "\x90\0\2\0\0\0\x09\0\0\0\1z"s;
  const std::vector<PublishedEntry> entries{{1, "red", simple}, {2, {}, packed}, {3, "", simple}};
  std::string frame;
  encode_publish(frame, 7, entries);
  PublishReader reader(split_frame(frame));
  EXPECT_EQ(reader.publisher(), 7);
  PublishedEntry read;
  for (const PublishedEntry& written : entries) {
    ASSERT_TRUE(reader.next(read));
    EXPECT_EQ(std::tie(read.id, read.filter_value, read.entry),
              std::tie(written.id, written.filter_value, written.entry));
  }
  EXPECT_FALSE(reader.next(read));
  EXPECT_TRUE(reader.is_complete());
  for (std::size_t size = 0; size < frame.size(); ++size) {
    PublishReader cut(split_frame(std::string_view(frame).substr(0, size)));
    while (cut.next(read)) {
    }
    EXPECT_FALSE(cut.is_complete()) << size;
  }
}

TEST(StreamCodec, DeliverHasAChunkHeaderOf48Bytes) {
  for (const auto committed : {std::optional<std::uint64_t>(), std::optional<std::uint64_t>(5)}) {
    std::string frame;
    encode_deliver_head(frame, {4, committed, {.first_offset = 11, .data_bytes = 3}});
    EXPECT_EQ(frame.size(), frame_head_bytes + 1 + (committed ? 8 : 0) + chunk_header_bytes);
    EXPECT_FALSE(decode_deliver(split_frame(frame)));
    frame += "abc";
    EXPECT_EQ(frame_bytes(frame), frame.size());
    const Deliver deliver = decode_deliver(split_frame(frame)).value();
    EXPECT_EQ(deliver.head.committed_chunk_id, committed);
    EXPECT_EQ(deliver.head.chunk.first_offset, 11u);
    EXPECT_EQ(deliver.entries, "abc");
  }
}

}  // namespace
}  // namespace warren::stream_protocol
