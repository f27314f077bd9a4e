#include "broker/protocols/http/kafka/topic_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "broker/catalog/topics/topic_directory.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/server/request_budget.h"
#include "broker/protocols/http/server/request_memory.h"
#include "broker/protocols/kafka/codec/messages/list_offsets.h"
#include "broker/protocols/kafka/handlers/fetch/partition_reader.h"
#include "broker/protocols/kafka/permission_check.h"
#include "broker/records/entries.h"
#include "broker/records/kafka/batch_head.h"
#include "broker/runtime/system_clock.h"
#include "broker/service/reactor_context.h"

namespace warren::http {

namespace {

constexpr Milliseconds topic_scan_time{1000}, partition_read_timeout{10'000};
constexpr std::size_t topic_chunk_bytes = 1u << 20;
constexpr std::size_t browsed_page_bytes = 32u << 10, searched_page_bytes = 256u << 10;
constexpr std::int64_t first_searched_window = 256;  // offsets
// A chunk, the matches of a RecordScan, and the response.
constexpr std::size_t topic_scan_memory_bytes = 12u << 20;
constexpr const char* partition_silent = "no leader has answered in time";
constexpr const char* partition_deleted = "the stream is deleted";

// A batch does not state its unpacked size. The records and the copy of one exist at the same time.
std::size_t memory_to_unpack(std::span<const Bytes> batches, std::size_t truncate) {
  const bool is_compressed = std::ranges::any_of(batches, [](const Bytes& batch) {
    const auto head = records::kafka::BatchHead::decode(batch.view());
    return head && head->compression() != records::Compression::none;
  });
  return is_compressed
             ? records::max_unpacked_bytes + std::min(truncate, records::max_unpacked_bytes)
             : 0;
}

}  // namespace

KafkaClient::Answer<void> TopicReader::locate(std::span<PartitionScan> partitions,
                                              std::optional<std::int64_t> timestamp_ms) {
  auto done = co_await check_access(partitions);
  if (done) done = co_await narrow(partitions, kafka::ListOffsetsRequest::latest);
  if (done)
    done = co_await narrow(partitions, timestamp_ms.value_or(kafka::ListOffsetsRequest::earliest));
  if (!done) co_return done;
  if (auto refused = co_await reserve(request_, topic_scan_memory_bytes))
    co_return std::unexpected(*std::move(refused));
  co_return done;
}

KafkaClient::Answer<void> TopicReader::check_access(std::span<PartitionScan> partitions) {
  const auto catalog = context_.catalog();
  const auto topic = catalog::find_topic(*catalog, request_.at("vhost"), topic_);
  if (!topic) co_return std::unexpected(not_found());
  std::vector<kafka::Permission> permissions;
  for (PartitionScan& one : partitions) {
    const catalog::QueueInfo* stream = topic->partition(one.partition);
    if (stream == nullptr) {
      one.error = partition_deleted;
      continue;
    }
    one.stream = stream->id;
    permissions.push_back({kafka::Right::read, stream->name});
  }
  const auto verdicts = co_await client_.verdicts(
      [&](const auto& then) { kafka::check_permissions(client_.connection(), permissions, then); });
  if (!verdicts) co_return std::unexpected(verdicts.error());
  if (!verdicts->empty() && std::ranges::count(*verdicts, kafka::Verdict::allowed) == 0)
    co_return std::unexpected(not_authorised(
        fmt::format("the user has no read permission for the stream '{}'", permissions[0].name)));
  auto verdict = verdicts->begin();
  for (PartitionScan& one : partitions)
    if (one.stream && *verdict++ != kafka::Verdict::allowed)
      one.error = "the user has no read permission";
  co_return std::expected<void, Response>();
}

KafkaClient::Answer<void> TopicReader::narrow(std::span<PartitionScan> partitions,
                                              std::int64_t time) {
  kafka::ListOffsetsRequest question;
  question.isolation_level = 1;  // read_committed
  question.topics.push_back({.name = topic_});
  for (const PartitionScan& one : partitions)
    if (one.error.empty())
      question.topics[0].partitions.push_back({.index = one.partition, .timestamp_ms = time});
  const auto response = co_await client_.call(std::move(question));
  if (!response) co_return std::unexpected(response.error());
  std::size_t next = 0;
  for (PartitionScan& one : partitions) {
    if (!one.error.empty()) continue;
    const auto& answer = response->topics.at(0).partitions.at(next++);
    if (answer.error == kafka::ErrorCode::unknown_topic_or_partition)
      one.error = partition_deleted;
    else if (answer.error != kafka::ErrorCode::none)
      one.error = partition_silent;
    else if (time == kafka::ListOffsetsRequest::latest)
      one.unread.to = std::min(one.unread.to, answer.offset);
    else
      one.unread.from =
          std::max(one.unread.from, answer.offset < 0 ? one.unread.to : answer.offset);
  }
  co_return std::expected<void, Response>();
}

boost::asio::awaitable<std::vector<FoundRecord>> TopicReader::scan(
    std::span<PartitionScan> partitions, RecordScan::Options options) {
  page_bytes_ = options.filter.empty() ? browsed_page_bytes : searched_page_bytes;
  for (PartitionScan& one : partitions)
    one.window = options.filter.empty() ? 1 : first_searched_window;
  RecordScan step(options, partitions);
  const BootTime deadline = runtime::boot_now() + topic_scan_time;
  for (PartitionScan* next = step.advance(); next != nullptr;) {
    Result<Chunk> chunk;
    if (options.is_newest_first)
      chunk = co_await read_backwards(*next);
    else
      chunk = co_await read_chunk(next->stream, next->unread, 1);
    const std::size_t unpacked = chunk ? memory_to_unpack(chunk->batches, options.truncate) : 0;
    if (unpacked > 0 &&
        co_await reserve(request_, topic_scan_memory_bytes + chunk->bytes + unpacked))
      chunk = fail(ReplyCode::content_too_large,
                   "the HTTP API has no memory to unpack a batch: try again later");
    next = co_await aside(context_, [&] {
      if (!chunk)
        next->error = chunk.error().text;
      else if (const auto added = step.add(*next, std::move(chunk->batches), chunk->range); !added)
        next->error = added.error().text;
      return step.advance();
    });
    if (runtime::boot_now() >= deadline) break;
  }
  co_return step.finish();
}

// A log is only read forwards. The window grows over gaps and small records, and shrinks until its
// records fit into a chunk.
TopicReader::Reading<TopicReader::Chunk> TopicReader::read_backwards(PartitionScan& partition) {
  const std::int64_t end = partition.unread.to;
  for (;;) {
    const std::int64_t window =
        std::clamp<std::int64_t>(partition.window, 1, partition.unread.size());
    auto chunk = co_await read_chunk(partition.stream, {end - window, end}, topic_chunk_bytes);
    if (!chunk) co_return chunk;
    if (chunk->range.to >= end) {
      if (chunk->bytes < page_bytes_ && window < INT64_MAX / 4) partition.window = window * 4;
      co_return chunk;
    }
    partition.window = std::min({window / 2, chunk->range.size(), end - chunk->range.to});
  }
}

TopicReader::Reading<TopicReader::Chunk> TopicReader::read_chunk(QueueId stream, OffsetRange range,
                                                                 std::size_t enough_bytes) {
  Chunk chunk{.range = {range.from, range.from}};
  while (chunk.range.to < range.to && chunk.bytes < enough_bytes) {
    auto read = co_await read_batches(stream, {chunk.range.to, range.to});
    // The cleaner may have replaced a large row while its parts were read.
    if (read && read->empty()) read = co_await read_batches(stream, {chunk.range.to, range.to});
    if (!read) co_return std::unexpected(read.error());
    const std::int64_t from = chunk.range.to;
    if (read->empty()) chunk.range.to = range.to;
    chunk.bytes += read->size();
    for (std::size_t at = 0; at < read->size(); at += chunk.batches.back().size()) {
      const auto head = records::kafka::BatchHead::decode(read->view().substr(at));
      if (!head) break;
      chunk.batches.push_back(read->slice(
          at, static_cast<std::size_t>(head->length) + records::kafka::uncounted_bytes));
      chunk.range.to = head->base_offset + head->last_offset_delta + 1;
    }
    if (chunk.range.to <= from)
      co_return fail(ReplyCode::internal_error,
                     fmt::format("the batch at offset {} is malformed", from));
  }
  co_return chunk;
}

// Returns nothing if the range is a gap. What retention has just removed counts as a gap too.
TopicReader::Reading<Bytes> TopicReader::read_batches(QueueId stream, OffsetRange range) {
  service::ReactorContext& node = client_.connection().node();
  const catalog::QueueInfo* info = node.catalog().queue(stream);
  if (info == nullptr) co_return fail(ReplyCode::not_found, partition_deleted);
  bool is_done = false;
  const kafka::PartitionReader::Ports ports{
      .log = node.log(),
      .converter = node.converter(),
      .memory_waiters = node.memory_waiters(),
      .memory = node.memory(),
      .name_of = [name = info->name](QueueId) { return name; },
      .hold = [](GroupId, QueueId, MessageId) { return std::shared_ptr<const void>(); },
      .on_done =
          [&] {
            is_done = true;
            client_.wake();
          }};
  kafka::PartitionReader reader(ports, {.stream = stream,
                                        .from = Ordinal(static_cast<std::uint64_t>(range.from)),
                                        .end = Ordinal(static_cast<std::uint64_t>(range.to)),
                                        .stored_bytes = page_bytes_,
                                        .max_bytes = topic_chunk_bytes,
                                        .may_exceed = true,
                                        .is_compacted = true});
  const BootTime deadline = runtime::boot_now() + partition_read_timeout;
  const auto waited =
      co_await client_.wait_until([&] { return is_done || runtime::boot_now() >= deadline; });
  if (!waited || !is_done) co_return fail(ReplyCode::internal_error, partition_silent);
  if (const std::optional<Error>& error = reader.outcome().error) co_return std::unexpected(*error);
  co_return co_await load(reader.outcome().batches);
}

TopicReader::Reading<Bytes> TopicReader::load(const kafka::Pieces& pieces) {
  const bool is_too_large =
      request_.memory != nullptr && pieces.size() > request_.memory->largest();
  if (is_too_large || co_await reserve(request_, topic_scan_memory_bytes + (2 * pieces.size())))
    co_return fail(
        ReplyCode::content_too_large,
        fmt::format("the HTTP API has no memory for a batch of {} bytes", pieces.size()));
  std::string whole;
  whole.reserve(pieces.size());
  std::size_t copied = 0;
  for (const kafka::Pieces::Insertion& insertion : pieces.insertions()) {
    whole.append(pieces.text(), copied, insertion.position - copied);
    copied = insertion.position;
    const std::size_t end = whole.size() + insertion.size;
    whole += insertion.slice.view();
    while (whole.size() < end) {
      const auto part = co_await await_done<Bytes>(
          [&](Done<Bytes> done) { insertion.body->read_next(std::move(done)); });
      if (!part) co_return std::unexpected(part.error());
      whole += part->view();
    }
  }
  whole.append(pieces.text(), copied);
  co_return Bytes(std::move(whole));
}

}  // namespace warren::http
