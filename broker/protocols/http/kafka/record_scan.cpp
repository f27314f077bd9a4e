#include "broker/protocols/http/kafka/record_scan.h"

#include <algorithm>
#include <cstring>
#include <deque>
#include <string_view>

#include "broker/records/kafka/record_reader.h"

namespace warren::http {

namespace {

using KafkaRecord = records::kafka::Record;

// Each of these may be exceeded by one record or batch.
constexpr std::size_t max_found_record_bytes = 1u << 20, max_waiting_record_bytes = 4u << 20;
constexpr std::size_t max_unpacked_bytes_at_once = 4u << 20;
constexpr std::size_t max_shown_record_headers = 200;

// Unlike find(), memmem() takes linear time for any text.
bool field_contains(records::kafka::NullableBytes field, std::string_view text) {
  return field && memmem(field->data(), field->size(), text.data(), text.size()) != nullptr;
}

std::optional<FoundRecord::Field> start_of_field(records::kafka::NullableBytes field,
                                                 std::size_t limit, std::size_t& total) {
  if (!field) return std::nullopt;
  total += std::min(limit, field->size());
  return FoundRecord::Field{std::string(field->substr(0, limit)), field->size()};
}

// Returns the batch's first `count` matches in the order of the scan.
std::deque<KafkaRecord> matches_in_batch(records::kafka::RecordReader& reader,
                                         const RecordScan::Options& options,
                                         PartitionScan& partition, std::size_t count) {
  std::deque<KafkaRecord> matches;
  bool is_first = true;
  for (KafkaRecord record; reader.next(record);) {
    const std::int64_t offset = reader.head().base_offset + record.offset_delta;
    if (offset < partition.unread.from || offset >= partition.unread.to) continue;
    if (std::exchange(is_first, false) || !options.is_newest_first)
      partition.timestamp_ms = record.timestamp_ms;
    if (!options.filter.matches(record)) continue;
    matches.insert(options.is_newest_first ? matches.begin() : matches.end(), record);
    if (matches.size() > count) matches.pop_back();
  }
  return matches;
}

}  // namespace

bool RecordFilter::matches(const KafkaRecord& record) const {
  if (key && record.key != std::string_view(*key)) return false;
  bool has_text = !text || field_contains(record.value, *text) || field_contains(record.key, *text);
  bool has_header = !header;
  for (std::string_view rest = record.headers; !has_text || !has_header;) {
    const auto one = records::kafka::take_header(rest);
    if (!one) return false;
    has_text = has_text || field_contains(one->value, *text);
    has_header = has_header || (one->name == *header &&
                                (!header_value || one->value == std::string_view(*header_value)));
  }
  return true;
}

// A partition that has not been read could have the first record.
PartitionScan* RecordScan::first_in_order() const {
  PartitionScan* first = nullptr;
  std::int64_t first_ms = 0;
  for (PartitionScan& one : partitions_) {
    if (one.matches.empty() && (one.unread.size() == 0 || !one.error.empty())) continue;
    if (!one.timestamp_ms) return &one;
    const std::int64_t ms =
        one.matches.empty() ? *one.timestamp_ms : one.matches.front().timestamp_ms;
    if (first != nullptr && (options_.is_newest_first ? ms <= first_ms : ms >= first_ms)) continue;
    first = &one;
    first_ms = ms;
  }
  return first;
}

PartitionScan* RecordScan::advance() {
  while (found_.size() < options_.count && found_bytes_ < max_found_record_bytes) {
    PartitionScan* first = first_in_order();
    if (first == nullptr || first->matches.empty()) return first;
    found_.push_back(std::move(first->matches.front()));
    first->matches.pop_front();
    found_bytes_ += found_.back().memory_bytes;
    waiting_bytes_ -= found_.back().memory_bytes;
  }
  return nullptr;
}

Result<void> RecordScan::add(PartitionScan& partition, std::vector<Bytes> batches,
                             OffsetRange range) {
  if (waiting_bytes_ >= max_waiting_record_bytes) drop_waiting_matches();
  if (options_.is_newest_first) std::ranges::reverse(batches);
  // Among many partitions, most are read only to learn their timestamp.
  const std::size_t wanted = partition.timestamp_ms ? options_.count - found_.size()
                                                    : (options_.count / partitions_.size()) + 1;
  const std::size_t byte_limit = waiting_bytes_ + max_found_record_bytes;
  std::size_t unpacked_bytes = 0;
  for (const Bytes& batch : batches) {
    if (unpacked_bytes >= max_unpacked_bytes_at_once) return {};
    records::kafka::RecordReader reader(batch.view());
    const auto matches = matches_in_batch(reader, options_, partition, wanted);
    if (auto read = reader.result(); !read) return read;
    const std::int64_t base = reader.head().base_offset;
    for (const KafkaRecord& record : matches) {
      keep(partition, record, base + record.offset_delta);
      if (partition.matches.size() < wanted && waiting_bytes_ < byte_limit) continue;
      partition.timestamp_ms = record.timestamp_ms;
      return {};
    }
    pass(partition, {base, base + reader.head().last_offset_delta + 1});
    unpacked_bytes += reader.unpacked_bytes();
  }
  pass(partition, range);
  return {};
}

void RecordScan::keep(PartitionScan& partition, const KafkaRecord& record, std::int64_t offset) {
  FoundRecord found{.partition = partition.partition,
                    .offset = offset,
                    .timestamp_ms = record.timestamp_ms,
                    .header_count = record.header_count};
  std::size_t bytes = 0;
  for (std::string_view rest = record.headers; found.headers.size() < max_shown_record_headers;) {
    const auto header = records::kafka::take_header(rest);
    if (!header || bytes + header->name.size() >= options_.truncate) break;
    bytes += header->name.size();
    found.headers.emplace_back(header->name,
                               start_of_field(header->value, options_.truncate - bytes, bytes));
  }
  found.key = start_of_field(record.key, options_.truncate, bytes);
  found.value = start_of_field(record.value, options_.truncate, bytes);
  found.memory_bytes = bytes + ((found.headers.size() + 1) * sizeof(FoundRecord));
  waiting_bytes_ += found.memory_bytes;
  partition.matches.push_back(std::move(found));
  pass(partition, {offset, offset + 1});
}

void RecordScan::pass(PartitionScan& partition, OffsetRange range) const {
  if (options_.is_newest_first)
    partition.unread.to = std::min(partition.unread.to, range.from);
  else
    partition.unread.from = std::max(partition.unread.from, range.to);
}

void RecordScan::drop_waiting_matches() {
  for (PartitionScan& partition : partitions_) {
    if (partition.matches.empty()) continue;
    const FoundRecord& next = partition.matches.front();
    partition.timestamp_ms = next.timestamp_ms;
    if (options_.is_newest_first)
      partition.unread.to = next.offset + 1;
    else
      partition.unread.from = next.offset;
    partition.matches.clear();
  }
  waiting_bytes_ = 0;
}

std::vector<FoundRecord> RecordScan::finish() {
  drop_waiting_matches();
  return std::move(found_);
}

}  // namespace warren::http
