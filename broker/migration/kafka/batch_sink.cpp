#include "broker/migration/kafka/batch_sink.h"

#include <fmt/format.h>

#include <random>
#include <string>
#include <utility>

namespace warren::migration {

namespace {

constexpr std::size_t batch_request_bytes = 2u << 20, batch_part_bytes = 1u << 20;

}  // namespace

Outcome<> BatchSink::add(PartitionCopy& partition, const CopiedBatch& batch,
                         std::uint64_t arrival_ms) {
  using enum queue::IndexRecord::Kind;
  queue::RestoreItem item{.record = {.kind = in_stream,
                                     .number = batch.offset,
                                     .time = arrival_ms,
                                     .records = batch.header.records}};
  std::string_view rest = batch.bytes;
  if (rest.size() > batch_part_bytes) {
    std::random_device random;
    item.upload = std::uniform_int_distribution<std::uint64_t>(1, INT64_MAX)(random);
  }
  for (; rest.size() > batch_part_bytes; rest.remove_prefix(batch_part_bytes)) {
    Outcome<> added =
        add_item("in_place", partition, {.upload = item.upload, .record = {.kind = body_part}},
                 {.body = rest.substr(0, batch_part_bytes)});
    if (!added) return added;
    item.record.parts.push_back({{}, batch_part_bytes});
  }
  const std::string native = batch.header.encode();
  Outcome<> added =
      add_item("in_place", partition, std::move(item), {.body = rest, .native = native});
  partition.copied = batch.end();
  return added;
}

Outcome<> BatchSink::skip_to(PartitionCopy& partition, std::uint64_t offset) {
  Outcome<> added = add_item(
      "end", partition, {.record = {.kind = queue::IndexRecord::Kind::in_stream, .number = offset}},
      {.properties = {"\0\0", 2}});
  partition.copied = offset;
  return added;
}

Outcome<> BatchSink::add_item(std::string_view mode, const PartitionCopy& partition,
                              queue::RestoreItem item, const queue::Content& content) {
  if (mode != mode_ || request_.size() >= batch_request_bytes ||
      items_ == queue::RestoreItem::max_per_request)
    if (Outcome<> flushed = flush(); !flushed) return flushed;
  mode_ = mode;
  ByteWriter saved;
  queue::encode_saved_content(saved, content);
  item.vhost = plan_.vhost;
  item.name = partition.stream;
  item.content = ByteReader(saved.str()).string();
  item.encode(request_);
  request_.varint(partition.copied);
  ++items_;
  has_row_ |= item.record.kind == queue::IndexRecord::Kind::in_stream;
  return {};
}

Outcome<> BatchSink::flush() {
  if (std::exchange(items_, 0) == 0) return {};
  const auto response = plan_.destination.exchange(
      "POST", fmt::format("warren/backup/restore?id={}&copy={}", kafka_copy_id, mode_),
      std::exchange(request_, {}).take());
  if (response && count_at(response->body, "skipped") != 0u)
    return fault("a topic has been deleted at the destination");
  has_advanced_ |= has_row_ && response.has_value();
  return without_value(response);
}

}  // namespace warren::migration
