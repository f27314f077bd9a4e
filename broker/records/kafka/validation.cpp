#include "broker/records/kafka/validation.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/records/kafka/record_reader.h"

namespace warren::records::kafka {

namespace {

using Step = std::expected<void, BatchRefusal>;
using enum BatchFault;

// All formats have their version at this place.
constexpr std::size_t magic_at = 16;

std::unexpected<BatchRefusal> refuse_batch(BatchFault fault, std::string text) {
  return std::unexpected(BatchRefusal{fault, std::move(text)});
}

std::expected<BatchHead, BatchRefusal> read_intact_head(std::string_view batch,
                                                        const BatchRules& rules) {
  if (batch.empty()) return refuse_batch(invalid_record, "the partition has no record batch");
  if (batch.size() > magic_at && batch[magic_at] != 2)
    return refuse_batch(invalid_record,
                        fmt::format("the records have format {}, but only format 2 is supported",
                                    static_cast<int>(batch[magic_at])));
  const std::optional<BatchHead> head = BatchHead::decode(batch);
  const std::int64_t size = head ? head->length + std::int64_t{uncounted_bytes} : 0;
  if (size < std::int64_t{head_bytes} || size > std::ssize(batch))
    return refuse_batch(corrupt, "the record batch is incomplete");
  if (size < std::ssize(batch))
    return refuse_batch(invalid_record, "a partition may have only one record batch in a request");
  if (batch.size() > rules.max_bytes)
    return refuse_batch(too_large, fmt::format("the record batch has {} bytes, but the limit is {}",
                                               batch.size(), rules.max_bytes));
  if (head->checksum != crc32c_of(batch.substr(checksummed_from)))
    return refuse_batch(corrupt, "the record batch does not match its CRC");
  return *head;
}

Step check_head(const BatchHead& head, const BatchRules& rules) {
  if (head.is_control())
    return refuse_batch(invalid_record, "a client may not write a control batch");
  if (head.is_transactional() && !rules.allows_transactions)
    return refuse_batch(transactional, "only a Kafka producer may write a transactional batch");
  if (head.is_transactional() && head.producer_id < 0)
    return refuse_batch(invalid_record, "a transactional batch must have a producer id");
  if (head.compression() > Compression::zstd)
    return refuse_batch(unsupported_compression,
                        fmt::format("the record batch has the unknown compression {}",
                                    std::to_underlying(head.compression())));
  if (head.compression() == Compression::zstd && !rules.allows_zstd)
    return refuse_batch(unsupported_compression, "zstd needs version 7 of Produce");
  if (head.records <= 0 || head.records - 1 != head.last_offset_delta)
    return refuse_batch(invalid_record,
                        fmt::format("the batch has {} records, but its last offset delta is {}",
                                    head.records, head.last_offset_delta));
  if (static_cast<std::uint32_t>(head.records) > max_batch_offsets)
    return refuse_batch(too_large, fmt::format("the batch has {} records, but the limit is {}",
                                               head.records, max_batch_offsets));
  if (head.producer_id >= 0 && (head.producer_epoch < 0 || head.base_sequence < 0))
    return refuse_batch(invalid_record, "the batch has a producer id, but no epoch or sequence");
  if (head.has_append_time() && !rules.append_time_ms)
    return refuse_batch(invalid_timestamp, "only the broker may give a batch its time of arrival");
  return {};
}

bool allows_timestamp(const BatchRules& rules, std::int64_t time) {
  return (time >= rules.min_timestamp_ms && time <= rules.max_timestamp_ms) ||
         time == no_timestamp || rules.append_time_ms;
}

// As in Kafka, a wrong timestamp decides the batch's error if keys are missing too.
BatchRefusal refusal_of_records(std::vector<RefusedRecord> records,
                                std::optional<std::int64_t> wrong_time, const BatchRules& rules) {
  if (records.size() > max_refused_records) records = std::vector<RefusedRecord>();
  if (!wrong_time)
    return {invalid_record, "a record of a compacted topic must have a key", std::move(records)};
  return {invalid_timestamp,
          fmt::format("the timestamp {} is outside the topic's range of {} to {}", *wrong_time,
                      rules.min_timestamp_ms, rules.max_timestamp_ms),
          std::move(records)};
}

// The head has as many records as offsets, so the reader accepts only the deltas 0, 1, 2 and so on.
// Returns the highest timestamp.
std::expected<std::int64_t, BatchRefusal> check_records(RecordReader& reader,
                                                        const BatchRules& rules) {
  std::int64_t highest_ms = no_timestamp;
  std::vector<RefusedRecord> refused;
  std::optional<std::int64_t> wrong_time;
  std::uint32_t index = 0;
  for (Record record; refused.size() <= max_refused_records && reader.next(record); ++index) {
    if (rules.needs_keys && !record.key) {
      refused.push_back({index, invalid_record});
    } else if (!allows_timestamp(rules, record.timestamp_ms)) {
      refused.push_back({index, invalid_timestamp});
      wrong_time = record.timestamp_ms;
    }
    highest_ms = std::max(highest_ms, record.timestamp_ms);
  }
  if (!refused.empty())
    return std::unexpected(refusal_of_records(std::move(refused), wrong_time, rules));
  const Result<void> read = reader.result();
  if (read) return highest_ms;
  return refuse_batch(reader.fault() == RecordReader::Fault::too_large ? too_large : invalid_record,
                      read.error().text);
}

}  // namespace

bool is_compressed(std::string_view batch) {
  constexpr std::size_t low_attributes_at = checksummed_from + 1;
  return batch.size() > low_attributes_at &&
         (batch[low_attributes_at] & BatchHead::compression_bits) != 0;
}

BatchVerdict check_record_batch(std::string_view batch, const BatchRules& rules) {
  const auto sent = read_intact_head(batch, rules);
  if (!sent) return std::unexpected(sent.error());
  if (const Step valid = check_head(*sent, rules); !valid) return std::unexpected(valid.error());
  RecordReader reader(batch);
  const auto highest_ms = check_records(reader, rules);
  if (!highest_ms) return std::unexpected(highest_ms.error());

  BatchHead head = *sent;
  head.max_timestamp_ms = rules.append_time_ms.value_or(*highest_ms);
  if (rules.append_time_ms) head.attributes |= BatchHead::append_time_bit;
  CheckedBatch checked;
  if (head != *sent) {
    checked.rewritten = batch;
    replace_head(checked.rewritten, head);
  }
  checked.header = header_of(head, reader.unpacked_bytes());
  return checked;
}

}  // namespace warren::records::kafka
