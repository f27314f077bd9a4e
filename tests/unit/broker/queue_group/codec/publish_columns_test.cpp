#include "broker/queue_group/codec/publish_columns.h"

#include <gtest/gtest.h>

#include "broker/queue_group/codec/command_codec.h"

namespace warren::queue_group {
namespace {

queue::Publish numbered_publish(std::string_view publisher, std::uint64_t number) {
  queue::Publish publish;
  publish.content.body = "x";
  publish.queues.push_back(QueueId(7));
  publish.sequence = {publisher, number};
  return publish;
}

TEST(PublishColumns, SequencesAreOfTheirPublishes) {
  std::vector<queue::ClientCommand> commands{numbered_publish("shop", 7), numbered_publish("", 0),
                                             numbered_publish("shop", 1ull << 62)};
  std::get<queue::Publish>(commands[1]).delay_ms = 5;
  const Bytes blob = encode_batch(CatalogIndex(1), commands);
  EXPECT_EQ(version_of_batch(blob), 8u);
  const auto batch = decode_batch(blob);
  ASSERT_TRUE(batch) << batch.error().text;
  for (std::size_t i = 0; i < commands.size(); ++i)
    EXPECT_EQ(std::get<queue::Publish>(batch->commands[i]).sequence,
              std::get<queue::Publish>(commands[i]).sequence);
  EXPECT_EQ(std::get<queue::Publish>(batch->commands[1]).delay_ms, 5u);
}

TEST(PublishColumns, ARepeatedPublisherCostsAFewOctets) {
  std::vector<queue::ClientCommand> numbered, plain;
  for (std::uint64_t i = 0; i < 1000; ++i) {
    numbered.push_back(numbered_publish("a publisher with a long name", i));
    plain.push_back(numbered_publish("", 0));
  }
  const std::size_t more =
      encode_batch(CatalogIndex(1), numbered).size() - encode_batch(CatalogIndex(1), plain).size();
  EXPECT_LT(more, 5200u);
}

TEST(PublishColumns, ANumberThatNoClientCanGiveIsMalformed) {
  EXPECT_FALSE(decode_batch(encode_batch(
      CatalogIndex(1), std::vector<queue::ClientCommand>{numbered_publish("shop", 1ull << 63)})));
  EXPECT_FALSE(decode_batch(
      encode_batch(CatalogIndex(1),
                   std::vector<queue::ClientCommand>{numbered_publish(std::string(256, 'x'), 1)})));
}

TEST(PublishColumns, AnEntryWithSequencesIsOneThatOlderBuildsRefuse) {
  QueueEntry entry;
  entry.batches.push_back({{NodeId(1), Incarnation(4)},
                           BatchNumber(1),
                           BatchNumber(),
                           {},
                           encode_batch(CatalogIndex(1), std::vector<queue::ClientCommand>{
                                                             numbered_publish("shop", 1)})});
  const auto bytes = encode_entry(entry);
  EXPECT_EQ((*bytes)[5], 9);
  EXPECT_TRUE(decode_entry(bytes));
}

// Stored logs have these bytes.
constexpr char golden_native_batch[] =
    "\x00\x00\x00\x48\x08\x09\x10\x01\x1a\x02\x10\x11\x22\x03\x00\x01\x01\x2a\x01\x00\x32\x01"
    "\x00\x3a\x01\x01\x42\x01\x07\x4a\x01\x00\x52\x01\x00\x5a\x02\x00\x00\x62\x02\x00\x00\x6a"
    "\x02\x01\x01\x72\x02\x00\x00\x7a\x02\x00\x00\x82\x01\x02\x00\x00\xd2\x05\x01\x01\xda\x05"
    "\x01\x01\xe2\x05\x01\x01\xea\x05\x01\x02\x6e\x61\x78\x78";

TEST(PublishColumns, NativeSlicesAndAnnotationsKeepTheirEncoding) {
  std::vector<queue::ClientCommand> commands{numbered_publish("", 0), numbered_publish("", 0),
                                             queue::Settle(), queue::Settle()};
  EXPECT_EQ(version_of_batch(encode_batch(CatalogIndex(1), commands)), 1u);
  std::get<queue::Publish>(commands[1]).content.native = "n";
  std::get<queue::Settle>(commands[3]).annotations = "a";
  const Bytes stored(std::string(golden_native_batch, sizeof golden_native_batch - 1));
  EXPECT_EQ(encode_batch(CatalogIndex(1), commands).view(), stored.view());
  const DecodedBatch batch = decode_batch(stored).value();
  EXPECT_EQ(encode_batch(CatalogIndex(1), batch.commands).view(), stored.view());
}

TEST(PublishColumns, ASliceOrAnnotationOutOfRangeIsMalformed) {
  // The values of the header's last four columns, counted from the end of the batch.
  for (const std::size_t from_end : {5u, 9u, 13u, 17u}) {
    std::string bytes(golden_native_batch, sizeof golden_native_batch - 1);
    bytes[bytes.size() - from_end] = 3;
    EXPECT_FALSE(decode_batch(Bytes(std::move(bytes)))) << from_end;
  }
}

}  // namespace
}  // namespace warren::queue_group
