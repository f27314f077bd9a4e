#include "broker/protocols/kafka/codec/writer.h"

#include <limits>
#include <utility>

namespace warren::kafka {

void Writer::integer(std::uint64_t value, std::size_t bytes) {
  char encoded[sizeof value];
  for (std::size_t i = bytes; i > 0; --i, value >>= 8)
    encoded[i - 1] = static_cast<char>(value);
  out_.append(std::string_view(encoded, bytes));
}

void Writer::varint(std::uint64_t value) {
  for (; value >= 0x80; value >>= 7)
    integer(value | 0x80, 1);
  integer(value, 1);
}

void Writer::length(std::int64_t value, std::size_t fixed_bytes) {
  if (is_flexible_)
    varint(static_cast<std::uint64_t>(value + 1));
  else
    integer(static_cast<std::uint64_t>(value), fixed_bytes);
}

void Writer::write(std::string_view value) {
  value = value.substr(0, std::numeric_limits<std::int16_t>::max());
  length(static_cast<std::int64_t>(value.size()), 2);
  out_.append(value);
}

void Writer::write(const Bytes& value) {
  length(static_cast<std::int64_t>(value.size()), 4);
  out_.append(value);
}

void Writer::write(const Pieces& value) {
  length(static_cast<std::int64_t>(value.size()), 4);
  out_.append(value);
}

void Writer::write(ErrorCode code) {
  if (first_error_ == ErrorCode::none) first_error_ = code;
  write(std::to_underlying(code));
}

void Writer::write_tagged_fields() {
  if (is_flexible_) varint(0);
}

}  // namespace warren::kafka
