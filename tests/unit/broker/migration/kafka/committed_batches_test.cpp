#include "broker/migration/kafka/committed_batches.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "broker/records/batch_builder.h"
#include "broker/records/kafka/batch_writer.h"

namespace warren::migration {
namespace {

struct CommittedBatchesTest : testing::Test {
  using Head = records::kafka::BatchHead;
  using Offsets = std::vector<std::uint64_t>;

  // It has two records.
  void add_data(std::int64_t offset, std::int64_t producer) {
    records::kafka::BatchWriter writer(
        {.base_offset = offset, .attributes = Head::transactional_bit, .producer_id = producer});
    writer.add({.value = "a"});
    writer.add({.offset_delta = 1, .value = "b"});
    bytes += writer.finish();
  }
  void add_marker(std::int64_t offset, std::int64_t producer, bool commits) {
    records::kafka::BatchWriter writer({.base_offset = offset,
                                        .attributes = Head::transactional_bit | Head::control_bit,
                                        .producer_id = producer});
    const std::string key(commits ? "\0\0\0\1" : "\0\0\0\0", 4);
    writer.add({.key = key});
    bytes += writer.finish();
  }
  // The offsets of the batches, and then the position.
  Outcome<Offsets> read(std::uint64_t from) {
    fetched.batches = Bytes(std::string(bytes));
    CommittedBatches committed(fetched, from);
    Offsets offsets;
    auto next = committed.next();
    for (; next && *next; next = committed.next()) {
      const CopiedBatch& batch = **next;
      EXPECT_TRUE(records::check_batch(batch.header.encode(), batch.bytes));
      EXPECT_FALSE(batch.header.is_transactional || batch.header.sequence);
      offsets.push_back(batch.offset);
    }
    if (!next) return std::unexpected(next.error());
    offsets.push_back(committed.position());
    return offsets;
  }

  std::string bytes;
  FetchedPartition fetched;
};

TEST_F(CommittedBatchesTest, OnlyTheAbortedTransactionsOfAProducerAreOmitted) {
  fetched.aborted.emplace() = {{1, 19}, {1, 4}};
  add_data(10, 1);
  add_data(12, 2);
  add_marker(14, 1, false);
  add_marker(15, 2, true);
  add_data(16, 1);
  add_marker(18, 1, true);
  add_data(19, 1);
  add_marker(21, 1, false);
  EXPECT_EQ(read(10), (Offsets{12, 16, 22}));
}

TEST_F(CommittedBatchesTest, RecordsBeforeThePositionAndAPartialBatchAreOmitted) {
  for (const std::int64_t offset : {0, 2, 4})
    add_data(offset, 1);
  bytes.pop_back();
  EXPECT_EQ(read(3), (Offsets{3, 4}));
}

TEST_F(CommittedBatchesTest, DamageGetsNoNewChecksum) {
  add_data(7, 1);
  bytes[bytes.size() - 2] = 'x';
  EXPECT_EQ(read(7), fault("the batch at offset 7 is damaged"));
}

TEST_F(CommittedBatchesTest, AShortMessageOfAnOldFormatIsAnError) {
  bytes.assign(30, '\0');
  EXPECT_FALSE(read(0));
}

}  // namespace
}  // namespace warren::migration
