#include "broker/service/log/converter.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "broker/records/kafka/record_reader.h"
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
  static StoredRow message_at(std::uint64_t offset, std::vector<Bytes> parts = {}) {
    return {{.offset = Ordinal(offset), .timestamp_ms = 1000 + offset},
            {.routing_key = "events", .properties = std::string_view("\0\0", 2), .body = "end"},
            std::move(parts)};
  }
  Result<std::vector<ConvertedBatch>> to_record_batches(std::vector<StoredRow> rows,
                                                        std::size_t max_bytes = 1u << 20) {
    Result<std::vector<ConvertedBatch>> result;
    converter_.to_record_batches(QueueId(1), "events", std::move(rows), max_bytes,
                                 [&](auto got) { result = std::move(got); });
    run_both();
    return result;
  }
  // For each record "OFFSET@TIME:SIZE", and "|" after each batch.
  static std::string outline_of(const std::vector<ConvertedBatch>& batches) {
    std::string text;
    for (const ConvertedBatch& batch : batches) {
      std::string bytes;
      for (const Bytes& piece : batch.pieces)
        bytes += piece.view();
      records::kafka::RecordReader reader(bytes);
      const records::kafka::BatchHead& head = reader.head();
      EXPECT_TRUE(records::check_batch(records::kafka::header_of(head, 0).encode(), bytes));
      EXPECT_EQ(batch.bytes, bytes.size());
      EXPECT_EQ(batch.end.value, batch.offset.value + head.last_offset_delta + 1);
      for (records::kafka::Record record; reader.next(record);)
        text += fmt::format("{}@{}:{} ", head.base_offset + record.offset_delta,
                            record.timestamp_ms, record.value->size());
      text += "| ";
    }
    return text;
  }
  std::uint64_t charged() const { return memory_->used(Pool::conversions); }

  test::ManualReactor home_, worker_;
  std::shared_ptr<MemoryBudget> memory_ = std::make_shared<MemoryBudget>();
  Converter converter_{home_, worker_, memory_};
  std::vector<Result<BatchMessages>> got_;
};

TEST_F(ConverterTest, RecordBatchesKeepTheOffsetsOfTheirRowsAndShareLargeBodies) {
  const Bytes part(std::string(100'000, 'p'));
  const auto batches =
      to_record_batches({message_at(3), message_at(7), row_at(8, 10), message_at(9),
                         message_at(10, {part, part}), message_at(1'000'000)});
  EXPECT_EQ(outline_of(batches.value()),
            "3@1003:3 7@1007:3 | 8@0:10 | 9@1009:3 | 10@1010:200003 | 1000000@1001000:3 | ");
  EXPECT_EQ(batches->at(3).pieces.at(1).data(), part.data());
  EXPECT_EQ(outline_of(to_record_batches({message_at(3), message_at(4)}, 1).value()),
            "3@1003:3 | ");
}

TEST_F(ConverterTest, ADamagedBatchEndsTheRecordBatchesOrFailsThem) {
  StoredRow damaged = row_at(4, 10);
  damaged.content.body.remove_suffix(1);
  EXPECT_EQ(outline_of(to_record_batches({message_at(3), damaged, message_at(5)}).value()),
            "3@1003:3 | ");
  EXPECT_EQ(to_record_batches({damaged}).error().code, ReplyCode::internal_error);
}

TEST_F(ConverterTest, ABatchBecomesARecordBatchOnceUntilItIsReplaced) {
  StoredRow row = row_at(0, 50'000);
  const auto first = to_record_batches({row}).value();
  EXPECT_EQ(to_record_batches({row})->at(0).pieces[0].data(), first[0].pieces[0].data());
  row.row.id.entry = EntryIndex(9);
  EXPECT_NE(to_record_batches({row})->at(0).pieces[0].data(), first[0].pieces[0].data());
}

TEST_F(ConverterTest, ATimeIsFoundWithinARecordBatch) {
  const auto batch = test::stored_record_batch({{0, 50}, {2, 30}, {3, 70}}, 6);
  const StoredRow row{{.offset = Ordinal(10), .records = 6, .timestamp_ms = 90},
                      {.body = batch.body, .native = batch.native}};
  const auto find = [&](std::uint64_t from, std::uint64_t time) {
    std::string text;
    converter_.find_time(row, Ordinal(from), time, [&](const auto& found) {
      text = found.value() ? fmt::format("{}@{}", (*found)->offset.value, (*found)->timestamp_ms)
                           : "none";
    });
    run_both();
    return text;
  };
  EXPECT_EQ(find(0, 20), "10@50");
  EXPECT_EQ(find(11, 20), "12@30");
  EXPECT_EQ(find(0, 51), "13@70");
  EXPECT_EQ(find(0, 71), "none") << "the cleaner has removed the newest record";
}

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
  queue::Content kept = *got_.at(0).value()->begin();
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
