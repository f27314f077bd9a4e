#include "broker/protocols/stream_protocol/subscriptions/chunk_reader.h"

#include <gtest/gtest.h>

#include "broker/records/batch_builder.h"
#include "broker/records/filter_values.h"
#include "tests/support/fake_log.h"
#include "tests/support/manual_reactor.h"
#include "tests/support/record_batches.h"

namespace warren::stream_protocol {
namespace {

class ChunkReading : public testing::Test {
 protected:
  using Spans = std::vector<std::pair<std::uint64_t, std::uint32_t>>;  // first offset, records
  static constexpr QueueId stream{5};

  // The stream has the last `kept` of the records. With `in_parts`, its body is large.
  std::string append_batch(std::uint32_t count, std::optional<std::string_view> value = {},
                           std::optional<std::uint32_t> kept = {}, bool in_parts = false) {
    records::BatchBuilder builder;
    for (std::uint32_t i = 0; i < count; ++i) {
      std::string entry;
      records::append_record_prefix(entry, 5000);
      entry.append(5000, static_cast<char>('a' + i));
      std::string_view rest = entry;
      builder.add(records::take_entry(rest).value(), value);
    }
    const records::StoredBatch batch = builder.finish({.timestamp_ms = 77});
    std::vector<std::string> parts;
    if (in_parts) parts = {batch.body.substr(0, 10), batch.body.substr(10, 7000)};
    log.append(
        stream,
        {.body = std::string_view(batch.body).substr(in_parts ? 7010 : 0), .native = batch.native},
        77, kept.value_or(count), parts);
    return batch.body;
  }
  // Its first `part_bytes` are stored as a part.
  void append_stored(const records::StoredBatch& batch, std::size_t part_bytes = 0) {
    std::vector<std::string> parts;
    if (part_bytes > 0) parts.push_back(batch.body.substr(0, part_bytes));
    log.append(stream,
               {.body = std::string_view(batch.body).substr(part_bytes), .native = batch.native},
               77, batch.records, parts);
  }
  void append_message(std::uint64_t time_ms = 0, const std::vector<std::string>& parts = {}) {
    log.append(stream, {.properties = std::string_view("\0\0", 2), .body = "end"}, time_ms, 1,
               parts);
  }
  void open(std::uint64_t from = 0) {
    reader.emplace(
        ChunkReader::Ports{log, converter, waiters, slots, memory, [this] { has_news = true; },
                           [this](const Error& error) { errors.push_back(error.code); }},
        stream, Ordinal(from), filter);
  }
  // It asks again only if the reader has reported progress.
  std::optional<Chunk> next() {
    reactor.run();
    do {
      has_news = false;
      if (auto chunk = reader->take(1u << 20)) return chunk;
      reactor.run();
    } while (has_news);
    return std::nullopt;
  }
  std::string data_of(const Chunk& chunk) {
    std::string data;
    for (const ChunkPiece& piece : chunk.leading) {
      data += piece.bytes.view();
      if (!piece.stored) continue;
      log.read_part(chunk.stored_in, piece.stored->part.at, [&](const auto& part) {
        data += part.value().value().body.substr(piece.stored->begin, piece.stored->size);
      });
      reactor.run();
    }
    data += chunk.data.view();
    EXPECT_EQ(chunk.header.data_bytes, data.size());
    EXPECT_EQ(chunk.header.checksum, records::checksum_of(data));
    std::uint32_t entries = 0;
    for (std::string_view rest = data; records::take_entry(rest);)
      ++entries;
    EXPECT_EQ(chunk.header.entries, entries);
    return data;
  }
  Spans read_all() {
    Spans spans;
    while (const auto chunk = next()) {
      data_of(*chunk);
      spans.emplace_back(chunk->header.first_offset, chunk->header.records);
    }
    return spans;
  }

  test::ManualReactor reactor;
  test::FakeLog log{reactor};
  const std::shared_ptr<service::MemoryBudget> memory = std::make_shared<service::MemoryBudget>();
  service::Converter converter{reactor, reactor, memory};
  service::MemoryWaiters waiters{reactor, *memory};
  service::PageSlots slots{1};
  ChunkFilter filter;
  std::vector<ReplyCode> errors;
  bool has_news = false;
  std::optional<ChunkReader> reader;
};

TEST_F(ChunkReading, ABatchIsOneChunkThatSharesTheStoredBytes) {
  const std::string body = append_batch(3);
  append_batch(2);
  open(1);
  const Chunk chunk = next().value();
  EXPECT_EQ(data_of(chunk), body);
  EXPECT_EQ(chunk.header.first_offset, 0u);
  EXPECT_EQ(chunk.header.timestamp_ms, 77);
  EXPECT_EQ(chunk.committed_chunk_id, 3u);
  EXPECT_EQ(reader->position(), Ordinal(3));
  open();
  EXPECT_EQ(next().value().data.data(), chunk.data.data());
}

TEST_F(ChunkReading, LeadingDuplicatesAreCutOffAlsoFromALargeBody) {
  const std::string body = append_batch(3, {}, 2);
  append_batch(3, {}, 2, true);
  append_batch(3, {}, 3, true);
  open();
  EXPECT_EQ(data_of(next().value()), body.substr(5004));
  EXPECT_EQ(data_of(next().value()), body.substr(5004));
  EXPECT_EQ(data_of(next().value()), body);
  EXPECT_EQ(memory->used(service::Pool::output) + memory->used(service::Pool::fetches), 0u);
}

TEST_F(ChunkReading, ARecordBatchIsUnpackedAndCutAtItsGaps) {
  const auto cleaned = test::stored_record_batch(
      {{1, 5, "k", "one"}, {2, 5, "k", "two"}, {4, 5, "k", "four"}}, 6, records::Compression::zstd);
  append_stored(cleaned);
  append_stored(test::stored_record_batch({}, 4));
  append_stored(cleaned, 70);
  append_stored(test::stored_record_batch({}, 2));
  open();
  EXPECT_TRUE(data_of(next().value()).ends_with("two"));
  EXPECT_EQ(reader->position(), Ordinal(4));
  EXPECT_EQ(read_all(), (Spans{{4, 1}, {11, 2}, {14, 1}}));
  EXPECT_EQ(reader->position(), Ordinal(18));
  EXPECT_EQ(memory->used(service::Pool::output) + memory->used(service::Pool::fetches), 0u);
  open(2);
  EXPECT_EQ(read_all().front(), Spans::value_type(2, 1));
}

TEST_F(ChunkReading, ALargeConversionWaitsForItsTurnAndContinuesAfterItsPageIsDropped) {
  const std::string value(600'000, 'v');
  const auto batch = test::stored_record_batch({{0, 5, {}, value}, {1, 5, {}, value}}, 2,
                                               records::Compression::lz4);
  for (int i = 0; i < 3; ++i)
    append_stored(batch);
  open();
  EXPECT_EQ(next().value().header.records, 1u);
  EXPECT_LT(memory->used(service::Pool::conversions), 5 * value.size());
  reader->on_tick(Milliseconds(0));
  reader->on_tick(Milliseconds(60'000));
  EXPECT_EQ(memory->used(service::Pool::conversions) + memory->used(service::Pool::fetches), 0u);
  EXPECT_EQ(read_all(), (Spans{{1, 1}, {2, 1}, {3, 1}, {4, 1}, {5, 1}}));
}

TEST_F(ChunkReading, TheRecordsOfARecordBatchAreFilteredByTheirHeader) {
  std::string red;
  records::kafka::append_header(red, {records::filter_value_key, "red"});
  append_stored(test::stored_record_batch({{0, 5, {}, "a"}, {1, 5, {}, "b", 1, red}}));
  filter.values = {"red"};
  open();
  EXPECT_EQ(read_all(), (Spans{{1, 1}}));
  filter = {{"blue"}, true};
  open();
  EXPECT_EQ(read_all(), (Spans{{0, 1}}));
}

TEST_F(ChunkReading, RecordsBelowTheStartOfTheStreamAreNotSent) {
  const std::string body = append_batch(3);
  log.drop_below(stream, Ordinal(1), true);
  open();
  const Chunk chunk = next().value();
  EXPECT_EQ(chunk.header.first_offset, 1u);
  EXPECT_EQ(data_of(chunk), body.substr(5004));
}

TEST_F(ChunkReading, DeletedMessagesAreNotSentWhileTheirRowsRemain) {
  for (int i = 0; i < 4; ++i)
    append_message();
  log.start_at(stream, Ordinal(3));
  open();
  EXPECT_EQ(read_all(), (Spans{{3, 1}}));
}

TEST_F(ChunkReading, MessagesAreJoinedUpToAGapABatchALargeBodyOrALaterTime) {
  append_message();
  append_message();
  log.skip_to(stream, Ordinal(5));
  append_message();
  append_batch(2);
  append_message();
  append_message(0, {std::string(70'000, 'x'), "y"});
  append_message(10);
  append_message(110);
  append_message(111);
  open();
  EXPECT_EQ(read_all(), (Spans{{0, 2}, {5, 1}, {6, 2}, {8, 1}, {9, 1}, {10, 2}, {12, 1}}));
}

TEST_F(ChunkReading, AVeryLargeBodyIsNotKeptInItsChunk) {
  const std::vector<std::string> parts(3, std::string(1u << 20, 'x'));
  append_message(0, parts);
  open();
  const Chunk chunk = next().value();
  std::size_t kept = chunk.data.size();
  for (const ChunkPiece& piece : chunk.leading) {
    kept += piece.bytes.size();
    EXPECT_LE(piece.bytes.owner().use_count(), 1) << "a shared owner may hold the parts";
  }
  EXPECT_LT(kept, 100u);
  EXPECT_GT(data_of(chunk).size(), 3u << 20);
}

TEST_F(ChunkReading, AFilterSelectsChunksAndThePositionPassesTheOthers) {
  append_batch(1, "a");
  append_batch(1);
  append_message();
  append_batch(1, "b");
  filter.values = {"a"};
  open();
  EXPECT_EQ(read_all(), (Spans{{0, 1}}));
  EXPECT_EQ(reader->position(), Ordinal(4));
  filter.match_unfiltered = true;
  open();
  EXPECT_EQ(read_all(), (Spans{{0, 1}, {1, 1}, {2, 1}}));
}

TEST_F(ChunkReading, PagesOfStoredChunksGrowButJoinedMessagesStaySmall) {
  for (int i = 0; i < 100; ++i)
    append_batch(20);
  const std::string body(50'000, 'x');
  for (int i = 0; i < 40; ++i)
    log.append(stream, {.properties = std::string_view("\0\0", 2), .body = body}, 77, 1);
  open();
  next();
  EXPECT_LT(memory->used(service::Pool::output), 300'000u);
  bool has_grown = false;
  while (const auto chunk = next()) {
    has_grown = has_grown || memory->used(service::Pool::output) > 900'000;
    EXPECT_LT(chunk->header.data_bytes, 256u << 10);
  }
  EXPECT_TRUE(has_grown);
  EXPECT_EQ(reader->position(), Ordinal(2040));
}

TEST_F(ChunkReading, AnUnusedPageIsReleasedAndReadAgain) {
  for (int i = 0; i < 3; ++i)
    append_batch(4);
  open();
  next();
  EXPECT_GT(memory->used(service::Pool::output), 0u);
  reader->on_tick(reactor.now());
  reader->on_tick(reactor.now() + Milliseconds(1000));
  EXPECT_EQ(memory->used(service::Pool::output), 0u);
  EXPECT_EQ(read_all(), (Spans{{4, 4}, {8, 4}}));
}

TEST_F(ChunkReading, AReaderThatTakesNothingKeepsTheSlotOnlyForAWhile) {
  append_message(0, {std::string(1u << 20, 'x'), "y"});
  append_message(0, {std::string(1u << 20, 'x'), "y"});
  ChunkReader stalled({log, converter, waiters, slots, memory, [] {}, [](const Error&) {}}, stream,
                      Ordinal(0), filter);
  for (int step = 0; step < 2; ++step) {
    EXPECT_FALSE(stalled.take(1000));
    reactor.run();
  }
  open(1);
  EXPECT_FALSE(next());
  EXPECT_LT(memory->used(service::Pool::output), 2u << 20);
  stalled.on_tick(reactor.now());
  stalled.on_tick(reactor.now() + Milliseconds(5000));
  EXPECT_TRUE(has_news);
  EXPECT_EQ(read_all(), (Spans{{1, 1}}));
  EXPECT_EQ(stalled.position(), Ordinal(0));
}

TEST_F(ChunkReading, AFailedReadIsRepeatedAfterATick) {
  append_batch(1);
  log.fail_with(stream, Error{ReplyCode::internal_error, "no replica"});
  open();
  EXPECT_FALSE(next());
  log.fail_with(stream, std::nullopt);
  EXPECT_FALSE(next());
  reader->on_tick(reactor.now());
  EXPECT_EQ(read_all(), (Spans{{0, 1}}));
  EXPECT_EQ(errors, std::vector{ReplyCode::internal_error});
  reader.reset();
  EXPECT_EQ(log.pending_reads(), 0u);
}

TEST_F(ChunkReading, ALargeBodyThatRetentionRemovesMeanwhileIsSkipped) {
  append_batch(1);
  append_message(0, {"part"});
  append_batch(1);
  open();
  next();
  log.drop_below(stream, Ordinal(2));
  EXPECT_FALSE(next());
  reader->on_tick(reactor.now());
  EXPECT_EQ(read_all(), (Spans{{2, 1}}));
}

TEST_F(ChunkReading, ADamagedBatchIsReportedAndNotSkipped) {
  append_batch(2, {}, 3);
  open();
  EXPECT_FALSE(next());
  EXPECT_EQ(errors, std::vector{ReplyCode::frame_error});
  EXPECT_EQ(reader->position(), Ordinal(0));
}

}  // namespace
}  // namespace warren::stream_protocol
