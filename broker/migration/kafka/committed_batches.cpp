#include "broker/migration/kafka/committed_batches.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "broker/records/entries.h"
#include "broker/records/kafka/batch_writer.h"
#include "broker/records/kafka/compression.h"
#include "broker/records/kafka/record_reader.h"

namespace warren::migration {

namespace {

namespace batches = records::kafka;
using batches::BatchHead;

constexpr std::int64_t max_copied_offset = std::int64_t{1} << 47;  // see http/backup/restore.cpp
constexpr std::size_t max_inflated_batch_bytes = 128u << 20;

// A marker's key has a version and a type of 16 bits each.
bool is_abort_marker(std::string_view batch) {
  batches::RecordReader reader(batch);
  batches::Record marker;
  return reader.next(marker) && marker.key && marker.key->size() >= 4 &&
         marker.key->substr(2, 2) == std::string_view("\0\0", 2);
}

// A batch does not state its unpacked size, and unpacking may touch all the memory that it is
// allowed.
Outcome<std::string> inflated_batch(std::string_view batch, BatchHead head,
                                    const BeforeLargeData& before_large) {
  for (std::size_t limit = large_data_bytes; limit <= max_inflated_batch_bytes; limit *= 2) {
    std::string plain;
    if (limit > large_data_bytes) {
      if (before_large) before_large();
      plain.reserve(batches::head_bytes + limit);
    }
    const batches::Unpacking result = batches::unpack_records(
        head.compression(), batch.substr(batches::head_bytes), limit, plain);
    if (result == batches::Unpacking::too_large) continue;
    if (result != batches::Unpacking::done) return fault("its compressed records are malformed");
    plain.insert(0, batch.substr(0, batches::head_bytes));
    head.attributes &= BatchHead::append_time_bit;
    batches::replace_head(plain, head);
    return plain;
  }
  return fault("it unpacks to more than {} bytes", max_inflated_batch_bytes);
}

// Warren's readers unpack only max_unpacked_bytes, so a larger batch is stored uncompressed.
Outcome<CopiedBatch> checked_batch(std::string bytes, const BeforeLargeData& before_large) {
  BatchHead head = BatchHead::decode(bytes).value_or(BatchHead());
  const bool is_packed = (head.attributes & BatchHead::compression_bits) != 0;
  Outcome<std::string> plain;
  if (is_packed) plain = inflated_batch(bytes, head, before_large);
  if (!plain) return std::unexpected(plain.error());
  batches::RecordReader reader(is_packed ? *plain : bytes);
  for (batches::Record record; reader.next(record);) {
  }
  if (const Result<void> read = reader.result(); !read) return std::unexpected(read.error().text);
  if (is_packed && reader.unpacked_bytes() > records::max_unpacked_bytes) {
    head = reader.head();
    bytes = *std::move(plain);
  }
  return CopiedBatch{static_cast<std::uint64_t>(head.base_offset),
                     batches::header_of(head, reader.unpacked_bytes()), std::move(bytes)};
}

Outcome<CopiedBatch> storable_batch(std::string_view batch, BatchHead head, std::uint64_t from,
                                    const BeforeLargeData& before_large) {
  if (std::cmp_greater_equal(head.last_offset_delta, batches::max_batch_offsets))
    return fault("it has more than {} offsets", batches::max_batch_offsets);
  head.attributes &= BatchHead::compression_bits | BatchHead::append_time_bit;
  head.producer_id = head.base_sequence = head.leader_epoch = head.producer_epoch = -1;
  std::string bytes(batch);
  batches::replace_head(bytes, head);
  Outcome<CopiedBatch> whole = checked_batch(std::move(bytes), before_large);
  if (!whole || whole->offset >= from) return whole;
  return rebased_batch(*whole, from);
}

}  // namespace

Outcome<CopiedBatch> rebased_batch(const CopiedBatch& batch, std::uint64_t offset) {
  batches::RecordReader reader(batch.bytes);
  BatchHead head = reader.head();
  head.base_offset = static_cast<std::int64_t>(offset);
  head.last_offset_delta = static_cast<std::int32_t>(batch.end() - 1 - offset);
  batches::BatchWriter writer(head);
  for (batches::Record record; reader.next(record);) {
    const std::uint64_t record_offset = batch.offset + record.offset_delta;
    record.offset_delta = static_cast<std::uint32_t>(record_offset - offset);
    if (record_offset >= offset) writer.add(record);
  }
  return checked_batch(writer.finish(), {});
}

CommittedBatches::CommittedBatches(const FetchedPartition& fetched, std::uint64_t from,
                                   BeforeLargeData before_large)
    : rest_(fetched.batches ? fetched.batches->view() : std::string_view()),
      position_(from),
      before_large_(std::move(before_large)) {
  if (fetched.aborted)
    for (const auto& aborted : *fetched.aborted)
      later_aborts_.emplace(aborted.first_offset, aborted.producer_id);
}

Outcome<std::optional<CopiedBatch>> CommittedBatches::next() {
  while (true) {
    if (rest_.size() > batches::prefix_bytes && rest_[batches::prefix_bytes] != BatchHead().magic)
      return fault("offset {} has the message format 0 or 1, which Warren cannot store", position_);
    const std::optional<BatchHead> head = BatchHead::decode(rest_);
    if (!head) return std::nullopt;
    const std::size_t size =
        static_cast<std::size_t>(std::max(head->length, 0)) + batches::uncounted_bytes;
    if (size > rest_.size()) return std::nullopt;
    const std::string_view batch = rest_.substr(0, size);
    rest_.remove_prefix(size);
    if (size < batches::head_bytes || head->base_offset < 0 || head->last_offset_delta < 0 ||
        head->base_offset > max_copied_offset ||
        head->checksum != batches::crc32c_of(batch.substr(batches::checksummed_from)))
      return fault("the batch at offset {} is damaged", position_);
    const auto end = static_cast<std::uint64_t>(head->base_offset + head->last_offset_delta + 1);
    const std::uint64_t from = std::exchange(position_, std::max(position_, end));
    // A Warren ends a gap with a marker that has no time, and that may replace a tombstone.
    has_gaps_ |= (head->is_control() && head->max_timestamp_ms == 0) ||
                 std::cmp_greater(head->base_offset, from) ||
                 head->records <= head->last_offset_delta;
    if (!is_committed_data(*head, batch) || head->records == 0 || end <= from) continue;
    Outcome<CopiedBatch> copy = storable_batch(batch, *head, from, before_large_);
    if (!copy) return fault("the batch at offset {}: {}", head->base_offset, copy.error());
    return *std::move(copy);
  }
}

bool CommittedBatches::is_committed_data(const BatchHead& head, std::string_view batch) {
  const auto begun = later_aborts_.upper_bound(head.base_offset + head.last_offset_delta);
  for (auto one = later_aborts_.begin(); one != begun; one = later_aborts_.erase(one))
    aborting_producers_.insert(one->second);
  if (!head.is_control())
    return !head.is_transactional() || !aborting_producers_.contains(head.producer_id);
  if (is_abort_marker(batch)) aborting_producers_.erase(head.producer_id);
  return false;
}

}  // namespace warren::migration
