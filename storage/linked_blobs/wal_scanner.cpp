#include "storage/linked_blobs/wal_scanner.h"

#include <algorithm>
#include <array>
#include <bit>

#include "storage/integrity/crc32c.h"
#include "storage/wal_format.h"

namespace warren::storage {

using Kind = WalOperation::Kind;

namespace {

constexpr std::size_t full_payload_bytes = wal::block_size - wal::header_size;

constexpr std::uint32_t crc32c_unmask(std::uint32_t masked) {
  return std::rotl(masked - crc32c_mask(0), 15);
}

// A CRC is linear. If two CRCs are extended by the same `full_payload_bytes` bytes, the XOR of the
// results depends only on the XOR of those CRCs.
std::uint32_t difference_after_payload(std::uint32_t difference) {
  static const auto of_bits = [] {
    const std::string zeros(full_payload_bytes, '\0');
    const std::uint32_t base = crc32c_extend(0, zeros.data(), zeros.size());
    std::array<std::uint32_t, 32> results{};
    for (std::size_t bit = 0; bit < results.size(); ++bit)
      results[bit] = base ^ crc32c_extend(1u << bit, zeros.data(), zeros.size());
    return results;
  }();
  std::uint32_t result = 0;
  for (; difference != 0; difference &= difference - 1)
    result ^= of_bits[static_cast<std::size_t>(std::countr_zero(difference))];
  return result;
}

}  // namespace

void WalScanner::append(std::string_view bytes) {
  while (!bytes.empty()) {
    const bool in_record = record_left_ > 0;
    const std::size_t used =
        in_record ? read_payload(bytes.substr(0, record_left_)) : read_header(bytes);
    if (in_record) record_left_ -= used;
    offset_ += used;
    bytes.remove_prefix(used);
  }
}

std::size_t WalScanner::read_header(std::string_view bytes) {
  const std::size_t left = wal::left_in_block(offset_);
  if (header_.empty() && left < wal::header_size) return std::min(left, bytes.size());
  const std::string_view part = bytes.substr(0, wal::header_size - header_.size());
  header_ += part;
  if (header_.size() < wal::header_size) return part.size();
  record_left_ = wal::little_endian(header_.data() + 4, 2);
  record_crc_ = crc32c_unmask(static_cast<std::uint32_t>(wal::little_endian(header_.data(), 4)));
  record_type_ = header_.back();
  if (record_type_ == wal::full || record_type_ == wal::first)
    begin(Field::batch_header, wal::batch_header_size);
  header_.clear();
  return part.size();
}

std::size_t WalScanner::read_payload(std::string_view bytes) {
  switch (field_) {
    case Field::tag:
      read_tag(bytes.front());
      return 1;
    case Field::family:
    case Field::key_size:
    case Field::value_size:
      read_varint(bytes.front());
      return 1;
    case Field::batch_header:
    case Field::key:
    case Field::value:
      return read_string(bytes.substr(0, field_left_));
    case Field::ignored:
      break;
  }
  return bytes.size();
}

void WalScanner::read_tag(char tag) {
  for (const Kind kind : {Kind::erase, Kind::put, Kind::erase_range}) {
    if (tag != static_cast<char>(kind)) continue;
    operation_.kind = kind;
    operation_.key.clear();
    operation_.end.clear();
    operation_.value = {};
    begin(Field::family);
    return;
  }
  begin(Field::ignored);
}

void WalScanner::read_varint(char byte) {
  varint_ |= static_cast<std::uint64_t>(byte & 0x7f) << varint_bits_;
  varint_bits_ += 7;
  if ((byte & 0x80) != 0) {
    if (varint_bits_ > 32) begin(Field::ignored);
    return;
  }
  if (field_ == Field::family) {
    operation_.family = static_cast<std::uint32_t>(varint_);
    begin(Field::key_size);
    return;
  }
  if (field_ == Field::value_size)
    operation_.value = {0, varint_, crc32c_extend(0, operation_.key.data(), operation_.key.size())};
  begin(field_ == Field::key_size ? Field::key : Field::value, varint_);
  if (field_left_ == 0) end_string();
}

std::size_t WalScanner::read_string(std::string_view bytes) {
  if (field_ == Field::key) {
    operation_.key += bytes;
  } else if (field_ == Field::value && operation_.kind == Kind::erase_range) {
    operation_.end += bytes;
  } else if (field_ == Field::value) {
    WalValue& value = operation_.value;
    const std::uint64_t done = value.size - field_left_;
    if (done == 0) value.offset = offset_;
    // A value is reported only if a reader, which uses the same function, would find every byte.
    if (offset_ != wal::advance(value.offset, done)) {
      begin(Field::ignored);
      return bytes.size();
    }
    if (value.size >= min_crc_bytes_) value.crc = extend_crc(value.crc, bytes);
  }
  field_left_ -= bytes.size();
  if (field_left_ == 0) end_string();
  return bytes.size();
}

// The header of a record that fills its block already has a CRC of these bytes.
std::uint32_t WalScanner::extend_crc(std::uint32_t crc, std::string_view bytes) const {
  if (bytes.size() != full_payload_bytes) return crc32c_extend(crc, bytes.data(), bytes.size());
  return record_crc_ ^ difference_after_payload(crc ^ crc32c_extend(0, &record_type_, 1));
}

void WalScanner::begin(Field field, std::uint64_t size) {
  field_ = field;
  field_left_ = size;
  varint_ = 0;
  varint_bits_ = 0;
}

void WalScanner::end_string() {
  if (field_ == Field::key && operation_.kind != Kind::erase) {
    begin(Field::value_size);
    return;
  }
  if (field_ != Field::batch_header) {
    operation_.value.crc = crc32c_mask(operation_.value.crc);
    listener_(operation_);
  }
  begin(Field::tag);
}

}  // namespace warren::storage
