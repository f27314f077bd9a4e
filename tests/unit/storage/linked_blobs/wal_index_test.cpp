#include "storage/linked_blobs/wal_index.h"

#include <gtest/gtest.h>

#include "storage/integrity/crc32c.h"
#include "storage/keys.h"
#include "storage/wal_format.h"

namespace warren::storage {
namespace {

constexpr WalNumber older{1}, newer{2};
constexpr std::uint32_t family = 1;

// A log of 40 blocks. Each has one batch with one value, whose key is a single byte.
class IndexedLog : public testing::Test {
 public:
  IndexedLog() {
    index.enable(family);
    index.on_created(older, "older");
    for (char key = 0; key < 40; ++key)
      index.on_appended(older, block(key));
  }

  std::string block(char key) const {
    std::string bytes("\0\0\0\0\xf9\x7f\x01", wal::header_size);
    bytes += std::string(wal::batch_header_size, '\0');
    bytes += Encoder().u8(5).varint(family).varint(1).take() + key;
    return bytes + Encoder().varint(value.size()).take() + value;
  }
  WalValue wanted(char key) const {
    const std::string record = key + value;
    return {0, value.size(), crc32c_mask(crc32c_extend(0, record.data(), record.size()))};
  }

  static constexpr std::uint64_t log_bytes = 40 * wal::block_size;
  const std::string value = std::string(wal::block_size - 26, 'x');
  WalIndex index;
};

TEST_F(IndexedLog, AValueMustHaveTheSameSizeAndCrc) {
  EXPECT_TRUE(index.find("\3", wanted(3)).has_value());
  EXPECT_FALSE(index.find("\3", wanted(4)).has_value());
  EXPECT_FALSE(index.find("\3", {0, value.size() - 1, wanted(3).crc}).has_value());
}

TEST_F(IndexedLog, TheNewestLogCannotBeClaimed) {
  index.on_synced(older, log_bytes);
  EXPECT_FALSE(index.claim(older).has_value());
  index.on_created(newer, "newer");
  EXPECT_TRUE(index.claim(older).has_value());
}

TEST_F(IndexedLog, ALogWithUnsyncedBytesCannotBeClaimed) {
  index.on_created(newer, "newer");
  index.on_synced(older, log_bytes - 1);
  EXPECT_FALSE(index.claim(older).has_value());
}

TEST_F(IndexedLog, ALogIsClaimedOnlyOnce) {
  index.on_synced(older, log_bytes);
  index.on_created(newer, "newer");
  EXPECT_TRUE(index.claim(older).has_value());
  EXPECT_FALSE(index.claim(older).has_value());
}

TEST_F(IndexedLog, DeletingALogKeepsOnlyTheValuesThatWereWrittenAgain) {
  index.on_created(newer, "newer");
  index.on_appended(newer, block(3));
  index.on_deleted(older);
  EXPECT_FALSE(index.find("\4", wanted(4)).has_value());
  EXPECT_EQ(index.find("\3", wanted(3)).value_or(WalIndex::Location()).log, newer);
}

}  // namespace
}  // namespace warren::storage
