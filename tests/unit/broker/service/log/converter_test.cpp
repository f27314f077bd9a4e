#include "broker/service/log/converter.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/support/manual_reactor.h"
#include "tests/support/record_batches.h"

namespace warren::service {
namespace {

class ConverterTest : public testing::Test {
 protected:
  // A batch of two records of that size, of which the stream has the second.
  static StoredRow row_at(std::uint64_t offset, std::size_t bytes) {
    const auto batch = std::make_shared<records::StoredBatch>(test::stored_batch(
        {{test::entry_of("duplicate")}, {test::entry_of(std::string(bytes, 'x'))}}));
    return {{Ordinal(offset)}, {.owner = batch, .body = batch->body, .native = batch->native}};
  }
  void ask(std::uint64_t stream, StoredRow row) {
    converter_.to_messages(QueueId(stream), "events", std::move(row),
                           [this](Result<BatchMessages> got) { got_.push_back(std::move(got)); });
  }
  void run_both() {
    worker_.run();
    home_.run();
  }
  std::vector<std::size_t> body_sizes() const {
    std::vector<std::size_t> sizes;
    for (const Result<BatchMessages>& messages : got_)
      for (const queue::Content& message : *messages.value())
        sizes.push_back(message.body.size());
    return sizes;
  }
  std::uint64_t charged() const { return memory_->used(Pool::conversions); }

  test::ManualReactor home_, worker_;
  std::shared_ptr<MemoryBudget> memory_ = std::make_shared<MemoryBudget>();
  Converter converter_{home_, worker_, memory_};
  std::vector<Result<BatchMessages>> got_;
};

TEST_F(ConverterTest, AnswersInOrderAndConvertsABatchOnceForAllReaders) {
  ask(1, row_at(0, 50'000));
  ask(1, row_at(1, 10));
  ask(1, row_at(0, 50'000));
  home_.run();
  EXPECT_TRUE(got_.empty());
  run_both();
  ASSERT_EQ(body_sizes(), (std::vector<std::size_t>{50'000, 10, 50'000}));
  EXPECT_EQ(*got_[0], *got_[2]);
  EXPECT_EQ(converter_.cached(QueueId(1), {Ordinal(0)}), *got_[0]);
  EXPECT_EQ(converter_.cached(QueueId(2), {Ordinal(0)}), nullptr);
  ask(1, row_at(0, 50'000));
  EXPECT_EQ(got_.size(), 3u);
  home_.run();
  EXPECT_EQ(*got_.at(3), *got_[0]);
}

TEST_F(ConverterTest, ChargesAMessageForAsLongAsItLives) {
  ask(1, row_at(0, 50'000));
  run_both();
  queue::Content kept = got_.at(0).value()->front();
  got_.clear();
  home_.hang(std::chrono::seconds(3));
  EXPECT_EQ(converter_.cached(QueueId(1), {Ordinal(0)}), nullptr);
  EXPECT_GE(charged(), 50'000u);
  kept = {};
  EXPECT_EQ(charged(), 0u);
}

TEST_F(ConverterTest, TheCacheIsBounded) {
  for (std::uint64_t offset = 0; offset < 12; ++offset)
    ask(1, row_at(offset, 1'000'000));
  run_both();
  got_.clear();
  EXPECT_LE(charged(), 4u << 20);
  EXPECT_NE(converter_.cached(QueueId(1), {Ordinal(11)}), nullptr);
}

TEST_F(ConverterTest, OnlyLargeBatchesWaitForMemory) {
  memory_->set_watermark(4u << 20);
  ask(1, row_at(0, 700'000));
  ask(1, row_at(1, 700'001));
  ask(2, row_at(0, 50'000));
  run_both();
  home_.hang(Milliseconds(50));
  run_both();
  EXPECT_EQ(body_sizes(), (std::vector<std::size_t>{700'000, 50'000}));
  got_.clear();
  home_.hang(Milliseconds(50));
  run_both();
  EXPECT_EQ(body_sizes(), (std::vector<std::size_t>{700'001}));
}

TEST_F(ConverterTest, ABatchThatWaitsForMemoryDoesNotHoldBackResultsThatUseIt) {
  memory_->set_watermark(4u << 20);
  ask(1, row_at(0, 400'000));
  ask(1, row_at(1, 900'000));
  ask(1, row_at(2, 400'001));
  run_both();
  ask(1, row_at(3, 10));
  home_.run();
  EXPECT_EQ(body_sizes(), (std::vector<std::size_t>{400'000, 400'001, 10}));
  got_.clear();
  home_.hang(Milliseconds(50));
  run_both();
  EXPECT_EQ(body_sizes(), (std::vector<std::size_t>{900'000}));
}

TEST_F(ConverterTest, ReportsADamagedBatch) {
  StoredRow row = row_at(7, 10);
  row.content.body.remove_suffix(1);
  Result<void> checked;
  converter_.check(row.content, [&](Result<void> result) { checked = std::move(result); });
  ask(1, row);
  run_both();
  EXPECT_FALSE(checked);
  ASSERT_FALSE(got_.at(0));
  EXPECT_TRUE(got_[0].error().text.contains("offset 7 of stream 'events'"));
}

TEST_F(ConverterTest, MessagesBecomeEntriesWithTheirChecksum) {
  const std::string_view no_properties("\0\0", 2);
  const std::vector<StoredRow> messages(
      40, {{}, {.properties = no_properties, .body = "end"}, {Bytes(std::string(5000, 'x'))}});
  MessageEntries entries;
  converter_.to_entries(messages, [&](MessageEntries result) { entries = std::move(result); });
  run_both();
  std::string data;
  for (const Bytes& piece : entries.pieces)
    data += piece.view();
  EXPECT_EQ(entries.bytes, data.size());
  EXPECT_EQ(entries.checksum, records::checksum_of(data));
  std::string_view rest = data;
  for (std::size_t i = 0; i < messages.size(); ++i)
    EXPECT_TRUE(records::take_entry(rest).value().data.ends_with("xend"));
  EXPECT_EQ(rest, "");
}

TEST_F(ConverterTest, CallsNothingOnceItIsDestroyed) {
  bool was_called = false;
  Converter(home_, worker_, memory_)
      .to_messages(QueueId(1), "events", row_at(0, 50'000),
                   [&](const Result<BatchMessages>&) { was_called = true; });
  run_both();
  EXPECT_FALSE(was_called);
  EXPECT_EQ(charged(), 0u);
}

}  // namespace
}  // namespace warren::service
