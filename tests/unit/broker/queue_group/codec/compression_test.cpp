#include "broker/queue_group/codec/compression.h"

#include <gtest/gtest.h>

#include "broker/queue_group/queue_state.h"

namespace warren::queue_group {
namespace {

using namespace std::string_view_literals;

// "ab" as it is, and then 25 times "x" in LZ4's format.
constexpr std::string_view two_stored_blocks =
    "\xff\0\0\0\x1b"
    "\0\0\0\2\0\0\0\2ab"
    "\0\0\0\x19\0\0\0\x0b\x1fx\1\0\0\x50xxxxx"sv;

// The first and the last of its three batches are large.
std::shared_ptr<const std::string> mixed_entry(bool compressed) {
  QueueEntry entry;
  for (const std::string& body :
       {std::string(1 << 20, 'a'), std::string("b"), std::string(999, 'c')}) {
    queue::Publish publish;
    publish.content.body = body;
    publish.queues.push_back(QueueId(7));
    EntryBatch batch{{NodeId(1), Incarnation(1)}, BatchNumber(entry.batches.size() + 1)};
    batch.blob = encode_batch(CatalogIndex(1), std::vector<queue::ClientCommand>{publish});
    if (compressed) batch.compressed = Bytes(compress(batch.blob.view()).value_or(""));
    entry.batches.push_back(batch);
  }
  return encode_entry(entry);
}

TEST(Compression, ReadsTheStoredFormat) {
  EXPECT_EQ(decompress(two_stored_blocks), "ab" + std::string(25, 'x'));
}

TEST(Compression, RefusesTruncatedInputAndWrongSizes) {
  for (std::size_t size = 0; size < two_stored_blocks.size(); ++size)
    EXPECT_FALSE(decompress(two_stored_blocks.substr(0, size))) << size;
  EXPECT_FALSE(decompress(std::string(two_stored_blocks) + "x"));
  for (const std::size_t at : {0U, 1U, 4U, 5U, 8U, 9U, 12U, 15U, 18U, 19U, 22U}) {
    for (const int change : {-1, 1}) {
      std::string damaged(two_stored_blocks);
      damaged[at] = static_cast<char>(damaged[at] + change);
      EXPECT_FALSE(decompress(damaged)) << at;
    }
  }
}

TEST(Compression, AcceptsTheHighestRatio) {
  const std::string plain(32 << 20, 'x');
  const std::string compressed = compress(plain).value();
  EXPECT_LT(compressed.size(), plain.size() / 254);
  EXPECT_TRUE(decompress(compressed) == plain);
}

TEST(Compression, AnEntryDecompressesToTheOrdinaryEntry) {
  const auto plain = mixed_entry(false);
  const auto compressed = mixed_entry(true);
  EXPECT_FALSE(raft::is_compressed(*plain));
  EXPECT_LT(compressed->size(), 5000U);
  EXPECT_TRUE(decompress(*compressed) == *plain);
  EXPECT_TRUE(*encode_entry(decode_entry(compressed).value()) == *plain);
  EXPECT_FALSE(decode_entry(std::make_shared<const std::string>(compressed->substr(0, 100))));
}

TEST(Compression, CachedContentsCountTheirUncompressedSize) {
  const auto read = [](bool compressed) {
    return contents_of(
        {raft::Term(1), raft::Index(1), raft::EntryKind::command, mixed_entry(compressed)});
  };
  EXPECT_EQ(read(true)->bytes, read(false)->bytes);
  QueueState state;
  QueueApplied applied;
  ASSERT_TRUE(state.apply(EntryIndex(1), Term(1), mixed_entry(true), applied));
  EXPECT_EQ(applied.contents.at(0).second->bytes, read(false)->bytes);
  EXPECT_EQ(applied.contents.at(0).second->messages.at(2).body, std::string(999, 'c'));
}

}  // namespace
}  // namespace warren::queue_group
