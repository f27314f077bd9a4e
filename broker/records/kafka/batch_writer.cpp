#include "broker/records/kafka/batch_writer.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "broker/base/check.h"
#include "broker/records/kafka/compression.h"

namespace warren::records::kafka {

namespace {

std::uint64_t zigzag_of(std::int64_t value) {
  return static_cast<std::uint64_t>(value) << 1 ^ static_cast<std::uint64_t>(value >> 63);
}

std::int64_t number_size(std::int64_t value) {
  return (static_cast<std::int64_t>(std::bit_width(zigzag_of(value) | 1)) + 6) / 7;
}

void append_number(std::string& out, std::int64_t value) {
  std::uint64_t bits = zigzag_of(value);
  for (; bits >= 0x80; bits >>= 7)
    out.push_back(static_cast<char>(bits | 0x80));
  out.push_back(static_cast<char>(bits));
}

std::int64_t length_of(const NullableBytes& bytes) {
  return bytes ? std::ssize(*bytes) : -1;
}

std::int64_t field_size(std::int64_t length) {
  return number_size(length) + std::max<std::int64_t>(length, 0);
}

void append_nullable(std::string& out, const NullableBytes& bytes) {
  append_number(out, length_of(bytes));
  if (bytes) out += *bytes;
}

}  // namespace

void append_header(std::string& headers, const Header& header) {
  append_nullable(headers, header.name);
  append_nullable(headers, header.value);
}

BatchWriter::BatchWriter(const BatchHead& like) : head_(like), out_(head_bytes, '\0') {
  head_.records = 0;
  head_.attributes &= static_cast<std::uint16_t>(~BatchHead::delete_horizon_bit);
  if (!head_.has_append_time()) head_.max_timestamp_ms = no_timestamp;
  head_.base_timestamp_ms = head_.max_timestamp_ms;
}

void BatchWriter::add(const Record& record) {
  begin_record(record, length_of(record.value));
  if (record.value) out_ += *record.value;
  end_record(record);
}

void BatchWriter::add(const Record& record, std::span<const Bytes> value_parts) {
  std::size_t bytes = 0;
  for (const Bytes& part : value_parts)
    bytes += part.size();
  begin_record(record, static_cast<std::int64_t>(bytes));
  for (const Bytes& part : value_parts)
    if (!part.empty()) cuts_.push_back({out_.size(), part});
  piece_bytes_ += bytes;
  end_record(record);
}

void BatchWriter::begin_record(const Record& record, std::int64_t value_bytes) {
  std::int64_t time_delta = 0;
  if (!head_.has_append_time()) {
    if (head_.records == 0) head_.base_timestamp_ms = record.timestamp_ms;
    head_.max_timestamp_ms = std::max(head_.max_timestamp_ms, record.timestamp_ms);
    time_delta = static_cast<std::int64_t>(static_cast<std::uint64_t>(record.timestamp_ms) -
                                           static_cast<std::uint64_t>(head_.base_timestamp_ms));
  }
  ++head_.records;
  head_.last_offset_delta =
      std::max(head_.last_offset_delta, static_cast<std::int32_t>(record.offset_delta));
  append_number(out_, 1 + number_size(time_delta) + number_size(record.offset_delta) +
                          field_size(length_of(record.key)) + field_size(value_bytes) +
                          number_size(record.header_count) + std::ssize(record.headers));
  out_.push_back('\0');
  append_number(out_, time_delta);
  append_number(out_, record.offset_delta);
  append_nullable(out_, record.key);
  append_number(out_, value_bytes);
}

void BatchWriter::end_record(const Record& record) {
  append_number(out_, record.header_count);
  out_ += record.headers;
}

std::string BatchWriter::finish() {
  CHECK(cuts_.empty());
  if (head_.records == 0 || unpacked_bytes() > max_unpacked_bytes)
    head_.attributes &= static_cast<std::uint16_t>(~BatchHead::compression_bits);
  if (head_.compression() != Compression::none) {
    const std::string plain = std::exchange(out_, std::string(head_bytes, '\0'));
    pack_records(head_.compression(), std::string_view(plain).substr(head_bytes), out_);
    out_.shrink_to_fit();
  }
  replace_head(out_, head_);
  return std::move(out_);
}

std::vector<Bytes> BatchWriter::finish_in_pieces() {
  CHECK(head_.compression() == Compression::none);
  head_.length = static_cast<std::int32_t>(out_.size() + piece_bytes_ - uncounted_bytes);
  std::ranges::copy(head_.encode(), out_.begin());
  const std::string_view own = out_;
  std::size_t at = checksummed_from;
  std::uint32_t checksum = 0;
  for (const Cut& cut : cuts_) {
    checksum = crc32c_of(cut.part.view(), crc32c_of(own.substr(at, cut.at - at), checksum));
    at = cut.at;
  }
  head_.checksum = crc32c_of(own.substr(at), checksum);
  std::ranges::copy(head_.encode(), out_.begin());

  const Bytes whole(std::move(out_));
  std::vector<Bytes> pieces;
  at = 0;
  for (Cut& cut : cuts_) {
    if (cut.at > at) pieces.push_back(whole.slice(at, cut.at - at));
    pieces.push_back(std::move(cut.part));
    at = cut.at;
  }
  pieces.push_back(whole.slice(at, whole.size() - at));
  return pieces;
}

}  // namespace warren::records::kafka
