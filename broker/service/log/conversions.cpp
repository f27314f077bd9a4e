#include "broker/service/log/conversions.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <vector>

#include "broker/log/batch_header.h"
#include "broker/records/entries.h"
#include "broker/records/entry_writer.h"
#include "broker/records/record_decoder.h"
#include "broker/service/message.h"

namespace warren::service {

namespace {

// A message that a consumer keeps holds no more than this of its batch.
constexpr std::size_t max_message_block_bytes = 64u << 10;
constexpr std::size_t converted_bytes_per_record = sizeof(queue::Content) + 64;

template <typename Value>
struct Charged {
  explicit Charged(const std::shared_ptr<MemoryBudget>& memory)
      : charge(memory, Pool::conversions) {}
  Value value;
  Charge charge;
};

// Copies records into blocks that they share, so that they do not keep a whole log entry.
class MessageBlocks {
 public:
  MessageBlocks(const std::shared_ptr<MemoryBudget>& memory, std::size_t expected_bytes)
      : memory_(memory), block_bytes_(std::min(expected_bytes, max_message_block_bytes)) {}

  queue::Content add(const records::RecordView& record) {
    const std::size_t size = record.exchange.size() + record.routing_key.size() +
                             record.properties.size() + record.native.size() + record.body.size();
    if (!block_ || block_->value.capacity() - block_->value.size() < size) {
      block_ = std::make_shared<Charged<std::string>>(memory_);
      block_->value.reserve(std::max(size, block_bytes_));
      block_->charge.set(block_->value.capacity());
    }
    return {.owner = block_,
            .exchange = copy(record.exchange),
            .routing_key = copy(record.routing_key),
            .properties = copy(record.properties),
            .body = copy(record.body),
            .native = copy(record.native)};
  }

 private:
  std::string_view copy(std::string_view bytes) {
    const std::size_t start = block_->value.size();
    return std::string_view(block_->value.append(bytes)).substr(start);
  }

  const std::shared_ptr<MemoryBudget>& memory_;
  const std::size_t block_bytes_;
  std::shared_ptr<Charged<std::string>> block_;
};

}  // namespace

std::size_t unpacked_size(const queue::Content& batch) {
  std::size_t bytes = 0;
  std::string_view rest = batch.body;
  while (const auto entry = records::take_entry(rest))
    if (entry->compression != records::Compression::none) bytes += entry->unpacked_bytes;
  return std::min(bytes, records::max_unpacked_bytes);
}

std::size_t converted_size(const StoredRow& batch) {
  std::size_t bytes = batch.content.size() + batch.row.records * converted_bytes_per_record;
  for (const Bytes& part : batch.parts)
    bytes += part.size();
  const auto header = log::BatchHeader::decode(batch.content.native);
  if (!header || !header->is_compressed) return bytes;
  return bytes + (batch.parts.empty() ? unpacked_size(batch.content) : records::max_unpacked_bytes);
}

Result<BatchMessages> messages_of(std::string_view stream, const StoredRow& batch,
                                  const std::shared_ptr<MemoryBudget>& memory) {
  const queue::Content whole = whole_content(batch.content, batch.parts);
  const auto messages = std::make_shared<Charged<std::vector<queue::Content>>>(memory);
  messages->value.reserve(std::min(batch.row.records, records::max_batch_records));
  messages->charge.set(messages->value.capacity() * sizeof(queue::Content));
  MessageBlocks blocks(memory, converted_size(batch));
  const Result<void> read = records::for_each_record(
      stream, whole.native, whole.body, batch.row.records,
      [&](const records::RecordView& record) { messages->value.push_back(blocks.add(record)); });
  if (!read)
    return fail(ReplyCode::internal_error,
                fmt::format("the batch at offset {} of stream '{}' is damaged: {}",
                            batch.row.offset.value, stream, read.error().text));
  return BatchMessages(messages, &messages->value);
}

MessageEntries entries_of(std::span<const StoredRow> messages, bool has_received_time,
                          const std::shared_ptr<MemoryBudget>& memory) {
  const auto buffer = std::make_shared<Charged<amqp::OutputBuffer>>(memory);
  records::EntryWriter writer(has_received_time);
  for (const auto& [row, content, parts] : messages)
    writer.append(
        buffer->value,
        {content.exchange, content.routing_key, content.properties, content.native, content.body},
        content.owner, parts);
  buffer->charge.set(buffer->value.size());

  std::vector<amqp::OutputBuffer::Piece> pieces(8);
  std::size_t count = 0;
  while ((count = buffer->value.gather(pieces)) == pieces.size())
    pieces.resize(4 * pieces.size());
  MessageEntries entries{.bytes = buffer->value.size()};
  for (const auto& [data, size] : std::span(pieces).first(count)) {
    entries.pieces.emplace_back(buffer, std::string_view(data, size));
    entries.checksum = records::checksum_of({data, size}, entries.checksum);
  }
  return entries;
}

}  // namespace warren::service
