#include "broker/log/batch_header.h"

#include "broker/base/codec.h"

namespace warren::log {
namespace {

constexpr std::uint8_t compressed_flag = 1;
constexpr std::uint8_t impersonate_flag = 2;
constexpr std::uint8_t previous_id_flag = 4;
constexpr std::uint8_t all_header_flags = compressed_flag | impersonate_flag | previous_id_flag;

}  // namespace

std::string BatchHeader::encode() const {
  ByteWriter out;
  out.u8(static_cast<std::uint8_t>(format));
  out.u8((is_compressed ? compressed_flag : 0) | (may_impersonate ? impersonate_flag : 0) |
         (previous_id ? previous_id_flag : 0));
  out.varint(records);
  out.varint(entries);
  out.varint(timestamp_ms);
  out.u32_be(checksum);
  out.string(producer);
  out.string(sequences);
  out.string(filter_values);
  out.string(user);
  if (previous_id) out.varint(*previous_id);
  return out.take();
}

std::optional<BatchHeader> BatchHeader::decode(std::string_view native) {
  if (!is_batch(native)) return std::nullopt;
  ByteReader in(native);
  BatchHeader header;
  header.format = static_cast<NativeFormat>(in.u8());
  const std::uint8_t flags = in.u8();
  const std::uint64_t records = in.varint();
  const std::uint64_t entries = in.varint();
  header.timestamp_ms = in.varint();
  header.checksum = in.u32_be();
  header.producer = in.string();
  header.sequences = in.string();
  header.filter_values = in.string();
  header.user = in.string();
  if ((flags & previous_id_flag) != 0) header.previous_id = in.varint();
  if (!in.ok() || !in.at_end() || flags > all_header_flags) return std::nullopt;
  if (entries == 0 || entries > records || records > UINT32_MAX) return std::nullopt;
  header.is_compressed = (flags & compressed_flag) != 0;
  header.may_impersonate = (flags & impersonate_flag) != 0;
  header.records = static_cast<std::uint32_t>(records);
  header.entries = static_cast<std::uint32_t>(entries);
  return header;
}

}  // namespace warren::log
